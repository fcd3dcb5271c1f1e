assent_test(NAME adapters_common_test LABEL unit ONE_THREAD LIBS assent::adapters_common SOURCES current_server_test.cc database_url_test.cc decimal_test.cc diagnosis_test.cc xid_test.cc)
assent_test(NAME adapter_kinds_test LABEL unit ONE_THREAD LIBS assent::adapters nlohmann_json::nlohmann_json
  SOURCES kinds_test.cc vectors_test.cc)
