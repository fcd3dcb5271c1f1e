find_package(OpenSSL REQUIRED)
assent_test(NAME certs_test LABEL unit ONE_THREAD LIBS assent::certs assent::test_support OpenSSL::Crypto
  SOURCES plan_test.cc store_test.cc x509_test.cc)
