assent_test(NAME rpc_test LABEL unit LIBS assent::rpc assent::test_certificate OpenSSL::Crypto absl::synchronization
  SOURCES caller_test.cc connect_hint_test.cc credentials_test.cc dial_test.cc keep_awake_test.cc listener_test.cc
          list_limits_test.cc proxy_test.cc status_test.cc steady_waits_test.cc)
