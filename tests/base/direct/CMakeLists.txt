assent_test(NAME direct_test LABEL unit COST 40 LIBS assent::direct_server assent::test_certificate
  SOURCES calls_test.cc frame_test.cc server_test.cc)
