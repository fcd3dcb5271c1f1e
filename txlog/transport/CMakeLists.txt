# txlog/transport: messages between the nodes of a group. Frames and handshakes are pure; the rest
# is one thread around epoll.
add_library(assent_transport STATIC
  acceptor.cc dialer.cc engine.cc frame.cc frame_link.cc handshake.cc outboxes.cc
  poller.cc resolver.cc transport.cc)
add_library(assent::transport ALIAS assent_transport)
target_link_libraries(assent_transport PUBLIC assent::base assent::socket assent::tls
                      PRIVATE assent::net OpenSSL::SSL assent::warnings)

add_library(assent_transport_page STATIC metrics_page.cc)
add_library(assent::transport_page ALIAS assent_transport_page)
target_link_libraries(assent_transport_page PUBLIC assent::transport assent::metrics_page
                      PRIVATE assent::warnings)
