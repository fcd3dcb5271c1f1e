assent_test(NAME outbox_core_test LABEL unit ONE_THREAD LIBS assent::outbox_core SOURCES relay_test.cc)
