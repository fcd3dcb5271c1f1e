assent_test(NAME replicated_log_test LABEL unit unsanitized LIBS assent::txlog_replicated
  SOURCES diverged_test.cc engine_install_test.cc engine_restore_test.cc engine_test.cc
          golden_test.cc half_joined_test.cc group_fixture.cc group_of_one_sim_test.cc group_of_one_test.cc ledger.cc
          log_test.cc wire_test.cc ../sim_disk.cc)
