# outbox/core: the relay's state machine.
add_library(assent_outbox_core STATIC lanes.cc relay.cc)
add_library(assent::outbox_core ALIAS assent_outbox_core)
target_link_libraries(assent_outbox_core PUBLIC assent::base PRIVATE assent::warnings)
