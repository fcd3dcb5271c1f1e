# The same tests, compiled once and run on every database.
add_library(assent_outbox_store_tests OBJECT
  blocks_test.cc fields_test.cc fixture.cc inbox_test.cc publish_test.cc setup_test.cc store_test.cc)
target_link_libraries(assent_outbox_store_tests
  PUBLIC assent::outbox_store assent::adapters assent::test_support GTest::gmock PRIVATE assent::warnings)

assent_test(NAME postgres_outbox_store_test LABEL db default
  LIBS assent_outbox_store_tests SOURCES postgres_server.cc)
assent_test(NAME mariadb_outbox_store_test LABEL db default
  LIBS assent_outbox_store_tests assent::mariadb_under_test SOURCES durability_test.cc mysql_servers.cc)
assent_test(NAME mariadb11_outbox_store_test LABEL mysql
  LIBS assent_outbox_store_tests assent::mariadb11_under_test SOURCES mysql_servers.cc)
assent_test(NAME mysql_outbox_store_test LABEL mysql
  LIBS assent_outbox_store_tests assent::mysql_under_test SOURCES durability_test.cc mysql_servers.cc)
