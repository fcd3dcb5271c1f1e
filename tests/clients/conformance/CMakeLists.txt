# The C++ driver of the client conformance suite. tests/clients/conformance/section builds and runs it.
if(TARGET assent::client)
  add_executable(conformance_driver drivers/driver.cc)
  target_link_libraries(conformance_driver PRIVATE assent::pqxx assent::mysqlcppconn nlohmann_json::nlohmann_json assent::warnings)
endif()
