if(TARGET assent::http_api)
  assent_test(NAME http_api_test LABEL unit
    SOURCES description_test.cc json_test.cc page_test.cc problem_test.cc server_fixture.cc server_input_test.cc
            server_limits_test.cc server_test.cc
    LIBS assent::http_api assent::coordinator_server assent::agent_server assent::test_support
         nlohmann_json::nlohmann_json PkgConfig::HTTPLIB OpenSSL::SSL)
endif()
