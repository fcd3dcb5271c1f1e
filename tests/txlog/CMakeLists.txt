assent_test(NAME txlog_test LABEL unit LIBS assent::txlog
  SOURCES damage_test.cc install_test.cc mutated_golden_test.cc posix_disk_test.cc
          restored_store_test.cc shared_writes_test.cc sim_disk.cc store_test.cc)
add_subdirectory(replicated)
add_subdirectory(raft)
add_subdirectory(contract)
add_subdirectory(etcd)
add_subdirectory(transport)
