# The relay's state machine, with a model database, publishers and destination.
if(ASSENT_FAILPOINTS)
  assent_test(NAME outbox_simulation_test LABEL unit unsanitized ONE_THREAD LIBS assent::outbox_core
    SOURCES outbox_simulation.cc outbox_simulation_test.cc)
endif()
