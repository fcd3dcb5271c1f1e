# base/http: pages for monitors.
add_library(assent_http STATIC compression.cc health.cc http_server.cc listener.cc task_queue.cc)
add_library(assent::http ALIAS assent_http)
target_link_libraries(assent_http PUBLIC assent::base assent::tls
                      PRIVATE assent::net nlohmann_json::nlohmann_json PkgConfig::HTTPLIB OpenSSL::SSL assent::warnings)
