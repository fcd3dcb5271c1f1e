# The programs behind examples/quickstart and examples/partition-demo.
add_executable(assent_quickstart quickstart.cc)
set_target_properties(assent_quickstart PROPERTIES OUTPUT_NAME assent-quickstart)
target_link_libraries(assent_quickstart PRIVATE assent::test_bank assent::test_prometheus assent::options assent::warnings)
# No dependency on assentd and assent_agent: it can run installed programs. Otherwise build them too.

if(ASSENT_FAILPOINTS)
  add_executable(assent_partition_demo partition_demo.cc multi_host_cluster.cc)
  set_target_properties(assent_partition_demo PROPERTIES OUTPUT_NAME assent-partition-demo)
  target_link_libraries(assent_partition_demo PRIVATE assent::test_bank assent::warnings)
  add_dependencies(assent_partition_demo assentd assent_agent)
endif()
