assent_test(NAME acts_test LABEL unit ONE_THREAD LIBS assent::acts SOURCES chain_test.cc)
