# tests/support: private databases, processes and workloads, for tests, quickstart, chaos and bench.
add_library(assent_test_support STATIC
  bank/bank_books.cc
  cluster/assent_processes.cc cluster/deployment.cc cluster/etcd_servers.cc
  databases/blank_data.cc databases/fetched_server.cc databases/mariadb_server.cc
  databases/mysql_client.cc databases/mysql_server.cc databases/mysqld.cc databases/postgres_server.cc
  network/certificates.cc network/node_network.cc
  process/process.cc process/stop_point.cc process/temp_dir.cc)
add_library(assent::test_support ALIAS assent_test_support)
target_include_directories(assent_test_support PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(assent_test_support
  PUBLIC assent::base
  PRIVATE assent::certs PkgConfig::LIBPQXX PkgConfig::LIBMARIADB assent_test_paths assent::warnings)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_FLAGS MATCHES "-O2")
  # There g++ wrongly reports the brace-initialized maps of DeploymentOptions as uninitialized.
  target_compile_options(assent_test_support INTERFACE -Wno-maybe-uninitialized)
  # It also wrongly reports the destruction of a temporary vector in EtcdServers::Leader.
  target_compile_options(assent_test_support PRIVATE -Wno-free-nonheap-object)
endif()
# Reads the servers' HTTP endpoints. Separate, so that only tests link an HTTP client.
add_library(assent_test_scrape STATIC cluster/leader.cc monitoring/scrape.cc)
add_library(assent::test_scrape ALIAS assent_test_scrape)
target_link_libraries(assent_test_scrape PUBLIC assent::test_support
                      PRIVATE PkgConfig::HTTPLIB assent_test_paths assent::warnings)
add_library(assent_test_prometheus STATIC monitoring/prometheus_server.cc)
add_library(assent::test_prometheus ALIAS assent_test_prometheus)
target_link_libraries(assent_test_prometheus PUBLIC assent::test_scrape
                      PRIVATE nlohmann_json::nlohmann_json assent_test_paths assent::warnings)

# The workload uses libassent, and so needs gRPC.
if(TARGET assent::client)
  add_library(assent_test_bank STATIC bank/bank.cc bank/bank_check.cc bank/bank_connection.cc)
  add_library(assent::test_bank ALIAS assent_test_bank)
  target_link_libraries(assent_test_bank PUBLIC assent::test_support assent::client PRIVATE assent::pqxx assent::warnings)
  if(TARGET mysqlcppconn)
    target_sources(assent_test_bank PRIVATE bank/bank_connection_cppconn.cc)
    target_link_libraries(assent_test_bank PRIVATE assent::mysqlcppconn)
  else()
    target_sources(assent_test_bank PRIVATE bank/bank_connection_c_api.cc)
  endif()
endif()

# The quickstart needs nothing below.
if(NOT ASSENT_TESTS)
  return()
endif()

# Tests of the MySQL family link one of them; see databases/servers_under_test.h.
foreach(family IN ITEMS mariadb mariadb11 mysql)
  add_library(assent_${family}_under_test STATIC databases/${family}_under_test.cc)
  add_library(assent::${family}_under_test ALIAS assent_${family}_under_test)
  target_link_libraries(assent_${family}_under_test
    PUBLIC assent::test_support PRIVATE assent::warnings)
endforeach()
# Tests of chaos link one of the two; see cluster/doors_under_test.h.
foreach(doors IN ITEMS plain tls)
  add_library(assent_${doors}_doors STATIC cluster/${doors}_doors.cc)
  add_library(assent::${doors}_doors ALIAS assent_${doors}_doors)
  target_include_directories(assent_${doors}_doors PUBLIC ${PROJECT_SOURCE_DIR})
  target_link_libraries(assent_${doors}_doors PRIVATE assent::warnings)
endforeach()

# The crash-point test links one of the two; see cluster/engine_under_test.h.
foreach(engine IN ITEMS raft etcd)
  add_library(assent_on_${engine} STATIC cluster/on_${engine}.cc)
  add_library(assent::on_${engine} ALIAS assent_on_${engine})
  target_link_libraries(assent_on_${engine} PUBLIC assent::test_support PRIVATE assent::warnings)
endforeach()

add_library(assent_test_certificate STATIC network/test_certificate.cc)
add_library(assent::test_certificate ALIAS assent_test_certificate)
target_include_directories(assent_test_certificate PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(assent_test_certificate PUBLIC OpenSSL::Crypto PRIVATE assent::warnings)

assent_test(NAME scrape_test LABEL unit LIBS assent::test_scrape SOURCES monitoring/scrape_test.cc)

# A stand-in for the OpenTelemetry collector.
add_library(assent_test_span_collector STATIC monitoring/span_collector.cc)
add_library(assent::test_span_collector ALIAS assent_test_span_collector)
target_link_libraries(assent_test_span_collector
  PUBLIC assent::socket assent::test_support nlohmann_json::nlohmann_json
  PRIVATE PkgConfig::HTTPLIB assent::warnings)

# A browser, for tests of the console.
add_library(assent_test_browser STATIC monitoring/browser.cc)
add_library(assent::test_browser ALIAS assent_test_browser)
target_link_libraries(assent_test_browser PUBLIC assent::test_support nlohmann_json::nlohmann_json
                      PRIVATE assent::warnings)

# Reads the pages in docs/, for tests that follow them.
add_library(assent_test_doc_page STATIC inputs/doc_page.cc)
add_library(assent::test_doc_page ALIAS assent_test_doc_page)
target_link_libraries(assent_test_doc_page PUBLIC assent::test_support
                      PRIVATE assent_test_paths GTest::gtest assent::warnings)
assent_test(NAME doc_page_test LABEL unit ONE_THREAD
  LIBS assent::test_doc_page
  SOURCES inputs/doc_page_test.cc)

assent_test(NAME test_support_test LABEL db
  LIBS assent::mariadb_under_test mysqlcppconn
  SOURCES cluster/assent_processes_test.cc
          databases/mysqld_test.cc databases/postgres_server_test.cc
          process/process_test.cc process/stop_point_test.cc)
assent_test(NAME mysql_server_test LABEL mysql LIBS assent::mysql_under_test mysqlcppconn
  SOURCES databases/mysqld_test.cc)
assent_test(NAME bank_books_test LABEL unit ONE_THREAD
  LIBS assent::test_support
  SOURCES bank/bank_books_test.cc)

# Reads the manifests in deploy/kubernetes.
add_library(assent_test_manifests STATIC inputs/manifests.cc)
add_library(assent::test_manifests ALIAS assent_test_manifests)
target_link_libraries(assent_test_manifests
  PUBLIC assent::test_support nlohmann_json::nlohmann_json
  PRIVATE assent_test_paths GTest::gtest assent::warnings)

if(TARGET assent::client)
  assent_chaos_test(NAME bank_test LIBS assent::test_bank SOURCES bank/bank_test.cc PROGRAMS assentd assent_agent)
endif()
