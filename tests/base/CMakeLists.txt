assent_test(NAME base_test LABEL unit LIBS assent::base nlohmann_json::nlohmann_json
  SOURCES base32_test.cc crc32c_test.cc helped_inbox_test.cc ids_test.cc inbox_test.cc log_line_test.cc log_test.cc mutex_test.cc random_test.cc
          read_file_test.cc saved_text_test.cc self_check_test.cc visible_test.cc)
assent_test(NAME options_test LABEL unit LIBS assent::options
  SOURCES options_manual_test.cc options_test.cc saved_config_test.cc serving_test.cc tool_options_test.cc
          toml_text_test.cc)
assent_test(NAME access_test LABEL unit LIBS assent::access assent::certs
  SOURCES access/guard_test.cc access/policy_file_test.cc)
add_subdirectory(acts)
add_subdirectory(backup)
add_subdirectory(metrics)
add_subdirectory(net)
add_subdirectory(tls)
if(ASSENT_GRPC)
  add_subdirectory(direct)
  add_subdirectory(http)
  add_subdirectory(rpc)
endif()
