# outbox/destinations: webhooks, Kafka and RabbitMQ. Only the program assent-agent links it.
add_library(assent_outbox_destinations STATIC
  amqp_codec.cc amqp_confirms.cc amqp_connection.cc broker_socket.cc destination.cc kafka.cc kafka_log.cc
  kafka_producer.cc rabbitmq.cc try_client.cc url.cc validate.cc webhook.cc webhook_request.cc webhook_signature.cc)
add_library(assent::outbox_destinations ALIAS assent_outbox_destinations)
target_link_libraries(assent_outbox_destinations
  PUBLIC assent::base assent::http_poster
  PRIVATE assent::net assent::socket assent::tls nlohmann_json::nlohmann_json OpenSSL::Crypto
          PkgConfig::LIBCURL PkgConfig::RABBITMQ PkgConfig::RDKAFKA assent::warnings)
