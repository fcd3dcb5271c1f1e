set(sources
  layout_test.cc loading_test.cc presence_test.cc restoring_test.cc simulation_test.cc
  transcript_test.cc trouble_test.cc)
if(ASSENT_SEEDS_DIVISOR EQUAL 1)
  list(APPEND sources mutants_test.cc)
endif()
assent_test(NAME txlog_etcd_test LABEL unit unsanitized COST 50 ONE_THREAD LIBS assent::etcd_simulation SOURCES ${sources})

if(TARGET assent::txlog_etcd)
  assent_test(NAME etcd_lineage_test LABEL unit LIBS assent::txlog_etcd SOURCES lineage_test.cc)
  assent_test(NAME etcd_endpoints_test LABEL unit LIBS assent::txlog_etcd assent::test_support
    SOURCES endpoints_test.cc)
  assent_test(NAME etcd_versions_test LABEL unit
    LIBS assent_txlog_contract assent::etcd_simulation assent::txlog_etcd assent::test_support
    SOURCES fake_etcd.cc versions_test.cc)
  assent_test(NAME etcd_log_test LABEL db COST 60 SAMPLE EtcdLogTest.NoProcessStartsOnAnEtcdThatWasRestored
    LIBS assent_txlog_contract assent::txlog_etcd assent::test_support SOURCES etcd_log_test.cc)
endif()
