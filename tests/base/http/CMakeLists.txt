assent_test(NAME http_test LABEL unit LIBS assent::http assent::test_scrape assent::test_support
  SOURCES health_test.cc http_server_test.cc listener_test.cc)
