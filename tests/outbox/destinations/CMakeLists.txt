# Without gRPC, the build is for ThreadSanitizer, which does not see the locks inside librdkafka.
if(NOT ASSENT_GRPC)
  return()
endif()

assent_test(NAME outbox_destinations_test LABEL unit
  SOURCES kafka_test.cc rabbitmq_test.cc validate_test.cc webhook_test.cc
  LIBS assent::outbox_destinations assent::socket assent::test_certificate assent::test_support
       PkgConfig::HTTPLIB PkgConfig::RABBITMQ PkgConfig::RDKAFKA)

assent_test(NAME outbox_brokers_test LABEL brokers COST 240
  SOURCES real_kafka_test.cc real_rabbitmq_test.cc
  LIBS assent::outbox_destinations assent::test_certificate assent::test_support nlohmann_json::nlohmann_json
       PkgConfig::HTTPLIB PkgConfig::RDKAFKA)
