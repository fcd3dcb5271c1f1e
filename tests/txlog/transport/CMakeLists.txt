add_library(assent_test_peers STATIC raw_peer.cc)
target_link_libraries(assent_test_peers PUBLIC assent::transport assent::test_certificate
                      assent::test_support PRIVATE assent::warnings)

assent_test(NAME transport_test LABEL unit COST 45
  LIBS assent_test_peers assent::transport_page OpenSSL::SSL
  SOURCES frame_test.cc handshake_test.cc hostile_test.cc metrics_test.cc outboxes_test.cc
          tls_test.cc transport_test.cc)
