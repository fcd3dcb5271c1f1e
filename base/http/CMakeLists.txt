# base/http: the HTTP server, and pages for monitors. Only listener.cc and request_reader.cc include Boost,
# which is slow to compile.
find_package(Boost 1.74 CONFIG REQUIRED)
find_package(ZLIB REQUIRED)
pkg_check_modules(BROTLIDEC REQUIRED IMPORTED_TARGET libbrotlidec)
add_library(assent_http STATIC compression.cc health.cc http_server.cc listener.cc message.cc request_reader.cc
  response_writer.cc)
add_library(assent::http ALIAS assent_http)
target_link_libraries(assent_http PUBLIC assent::access assent::base assent::tls
  PRIVATE assent::net assent::socket Boost::headers nlohmann_json::nlohmann_json OpenSSL::SSL PkgConfig::BROTLIDEC ZLIB::ZLIB assent::warnings)
