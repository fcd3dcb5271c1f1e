# http-api: the calls of the gRPC services over HTTP, with JSON.
find_package(absl REQUIRED)
add_library(assent_http_json STATIC read_json.cc scalar.cc write_json.cc)
add_library(assent::http_json ALIAS assent_http_json)
target_link_libraries(assent_http_json PUBLIC assent::base assent::proto
                      PRIVATE absl::strings assent::rpc nlohmann_json::nlohmann_json assent::warnings)

file(GLOB api_protos ${PROJECT_SOURCE_DIR}/proto/assent/v1/*.proto)
# Without DEPENDS_EXPLICIT_ONLY, generating the header would first build every library of assent_http_api.
add_custom_command(OUTPUT descriptor_set.pb.h VERBATIM DEPENDS_EXPLICIT_ONLY
  DEPENDS ${api_protos} ${PROJECT_SOURCE_DIR}/cmake/EmbedBytes.cmake
  COMMAND protobuf::protoc -I ${PROJECT_SOURCE_DIR}/proto --include_imports --include_source_info -o descriptor_set ${api_protos}
  COMMAND ${CMAKE_COMMAND} -D INPUT=descriptor_set -D OUTPUT=descriptor_set.pb.h -P ${PROJECT_SOURCE_DIR}/cmake/EmbedBytes.cmake)

add_library(assent_http_api STATIC ${CMAKE_CURRENT_BINARY_DIR}/descriptor_set.pb.h
  closable_channel.cc description.cc forward.cc problem.cc proto_comments.cc routes.cc server.cc)
target_include_directories(assent_http_api SYSTEM PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
add_library(assent::http_api ALIAS assent_http_api)
target_link_libraries(assent_http_api
  PUBLIC assent::base assent::http assent::http_json assent::proto assent::rpc assent::tls
  PRIVATE absl::strings nlohmann_json::nlohmann_json assent::warnings)
