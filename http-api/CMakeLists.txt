# http-api: the calls of the gRPC services over HTTP, with JSON.
find_package(absl REQUIRED)
add_library(assent_http_json STATIC read_json.cc scalar.cc write_json.cc)
add_library(assent::http_json ALIAS assent_http_json)
target_link_libraries(assent_http_json PUBLIC assent::base assent::proto
                      PRIVATE absl::strings assent::rpc nlohmann_json::nlohmann_json assent::warnings)

add_library(assent_http_api STATIC
  closable_channel.cc description.cc forward.cc problem.cc routes.cc server.cc)
add_library(assent::http_api ALIAS assent_http_api)
target_link_libraries(assent_http_api
  PUBLIC assent::base assent::http assent::http_json assent::proto assent::rpc assent::tls
  PRIVATE absl::strings nlohmann_json::nlohmann_json assent::warnings)
