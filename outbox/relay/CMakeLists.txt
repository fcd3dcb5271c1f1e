# outbox/relay: the threads and adapters that an agent runs for an outbox.
add_library(assent_outbox_relay STATIC
  delivery.cc leaders.cc metrics.cc relay_session.cc seal_sweeper.cc sealing_manager.cc sent_tries.cc service_manager.cc
  store_handle.cc upkeep.cc)
add_library(assent::outbox_relay ALIAS assent_outbox_relay)
target_link_libraries(assent_outbox_relay
  PUBLIC assent::adapters_common assent::metrics_page assent::outbox_core assent::outbox_store
  PRIVATE nlohmann_json::nlohmann_json assent::warnings)
