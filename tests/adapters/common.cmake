assent_test(NAME adapters_common_test LABEL unit ONE_THREAD
  LIBS assent::adapters_common
  SOURCES common/current_server_test.cc common/database_url_test.cc common/decimal_test.cc
          common/diagnosis_test.cc common/xid_test.cc)
assent_test(NAME adapter_kinds_test LABEL unit ONE_THREAD
  LIBS assent::adapters nlohmann_json::nlohmann_json
  SOURCES common/kinds_test.cc common/vectors_test.cc)
