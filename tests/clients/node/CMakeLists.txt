# The Node.js package on real databases, as a project that has installed it uses it. tests/clients/node/section makes
# that project; without it these tests are skipped.
if(TARGET assent::client)
  assent_test(NAME clients_node_test LABEL clients_node
    LIBS assent::mariadb_under_test assent::test_scrape assent::test_doc_page
    SOURCES node_package_test.cc PROGRAMS assentd assent_agent)
endif()
