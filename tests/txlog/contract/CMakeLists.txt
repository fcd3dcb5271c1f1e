# The contract of decision_log.h, on every engine.
if(NOT TARGET assent::txlog_etcd)
  return()
endif()
add_library(assent_txlog_contract STATIC contract_fixture.cc)
target_include_directories(assent_txlog_contract PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(assent_txlog_contract
  PUBLIC assent::txlog assent::test_support GTest::gtest PRIVATE assent::warnings)
assent_test(NAME txlog_contract_test LABEL db COST 100
  LIBS assent_txlog_contract assent::txlog_etcd assent::txlog_replicated
  SOURCES contract_test.cc fleets.cc)
