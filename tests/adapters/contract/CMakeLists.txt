# The contract of adapters/resource_manager.h, compiled once and run on every database. The label
# mysql means servers that have to be fetched.
add_library(assent_adapter_contract OBJECT
  anchor_test.cc contract_fixture.cc examine_test.cc finish_test.cc locks_test.cc promotion_test.cc result_test.cc session_test.cc silence_test.cc snapshot_test.cc work_test.cc)
target_include_directories(assent_adapter_contract PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(assent_adapter_contract
  PUBLIC assent::adapters assent::test_support GTest::gmock PRIVATE assent::warnings)

add_subdirectory(differential)

assent_test(NAME postgres_contract_test LABEL db default memory COST 35
  LIBS assent_adapter_contract assent_differential assent_differential_postgres PkgConfig::LIBPQXX
  SOURCES postgres_servers.cc)
set(mysql_contract assent_adapter_contract assent_differential assent_differential_mysql)
set(mysql_servers mysql_servers.cc ../mysql/mysql_app_session.cc)
assent_test(NAME mariadb_contract_test LABEL db default memory COST 80
  LIBS ${mysql_contract} assent::mariadb_under_test SOURCES ${mysql_servers})
assent_test(NAME mariadb11_contract_test LABEL mysql
  LIBS ${mysql_contract} assent::mariadb11_under_test SOURCES ${mysql_servers})
assent_test(NAME mysql_contract_test LABEL mysql
  LIBS ${mysql_contract} assent::mysql_under_test SOURCES ${mysql_servers})
