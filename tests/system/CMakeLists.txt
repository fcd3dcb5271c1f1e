# The programs as a whole, on real databases. The label system_quick selects the sample that CI runs.
if(ASSENT_GRPC)
  set(programs assentd assent_agent assentctl)
  add_library(assent_system_fixture STATIC system_fixture.cc)
  target_link_libraries(assent_system_fixture
    PUBLIC assent::test_support assent::client GTest::gmock PRIVATE assent_test_paths assent::warnings)

  assent_test(NAME system_test LABEL db memory COST 150
    SAMPLE TlsTest.CoordinatorAndAgentsAcceptOnlyTheirAuthority
           TlsTest.AnAgentOfAnotherAuthorityOrWithoutTlsDoesNotGetALink
    SOURCES small_house.cc
            api/bad_input_test.cc api/direct_connections_test.cc api/error_details_test.cc
            api/memory_test.cc api/stream_test.cc api/tls_test.cc
            deployment/operations_doc_test.cc deployment/topology_test.cc
            recovery/heuristic_test.cc
            transactions/cost_test.cc transactions/lifecycle_test.cc transactions/own_vote_test.cc
            transactions/vanished_client_test.cc
    LIBS assent_system_fixture assent::certs assent::test_support assent::test_doc_page
         assent::test_scrape assent::client assent::link_metrics assent::proto assent::rpc
         PkgConfig::LIBPQXX mysqlcppconn
    PROGRAMS ${programs} bank_transfer)

  assent_test(NAME short_paths_test LABEL db system_quick
    SOURCES transactions/batch_test.cc transactions/isolation_test.cc
            transactions/one_phase_test.cc transactions/scope_test.cc
            transactions/local_first_test.cc transactions/nested_scope_test.cc
    LIBS assent_system_fixture assent::test_support assent::test_scrape assent::client assent::pqxx
         assent::mysqlcppconn assent::proto assent::rpc
    PROGRAMS ${programs})
  assent_test(NAME scope_crash_test LABEL chaos SOURCES transactions/scope_crash_test.cc
    LIBS assent_system_fixture assent::test_support assent::pqxx assent::mysqlcppconn
    PROGRAMS ${programs})

  assent_test(NAME in_doubt_test LABEL db system_quick
    SOURCES recovery/in_doubt_test.cc recovery/lost_decision_test.cc
    LIBS assent_system_fixture assent::test_support assent::client nlohmann_json::nlohmann_json
    PROGRAMS ${programs})

  assent_test(NAME deadlock_test LABEL db SOURCES transactions/deadlock_test.cc small_house.cc
    LIBS assent::test_support assent::client PkgConfig::LIBPQXX mysqlcppconn PROGRAMS ${programs})

  assent_test(NAME witness_test LABEL db
    SOURCES recovery/witness_test.cc
    LIBS assent_system_fixture assent::test_support assent::client nlohmann_json::nlohmann_json
    PROGRAMS ${programs})

  assent_test(NAME by_hand_test LABEL db system_quick
    SOURCES recovery/by_hand_test.cc
    LIBS assent_system_fixture assent::mariadb_under_test assent::client
         nlohmann_json::nlohmann_json
    PROGRAMS ${programs})
  assent_test(NAME mysql_by_hand_test LABEL mysql SOURCES $<TARGET_OBJECTS:by_hand_test>
    LIBS assent_system_fixture assent::mysql_under_test assent::client PROGRAMS ${programs})

  assent_test(NAME operators_test LABEL db system_quick
    SOURCES recovery/lost_transaction.cc recovery/operators_test.cc
    LIBS assent_system_fixture assent::test_support assent::client nlohmann_json::nlohmann_json
    PROGRAMS ${programs})

  assent_test(NAME several_agents_test LABEL db
    SOURCES databases/absent_branch_test.cc databases/several_agents_test.cc
    LIBS assent_system_fixture assent::test_scrape assent::test_support assent::client
         nlohmann_json::nlohmann_json
    PROGRAMS ${programs})

  assent_test(NAME backup_point_test LABEL db system_quick
    SOURCES recovery/backup_point_test.cc
    LIBS assent_system_fixture assent::test_bank assent::test_doc_page assent::client
         nlohmann_json::nlohmann_json
    PROGRAMS ${programs})

  assent_test(NAME ask_test LABEL db SAMPLE AskTest.AConsistentQuerySeesEachTransferEverywhereOrNowhere
    SOURCES transactions/ask_test.cc
    LIBS assent_system_fixture assent::test_bank assent::client nlohmann_json::nlohmann_json
    PROGRAMS ${programs})

  assent_test(NAME replicas_test LABEL db SOURCES databases/replicas_test.cc
    SAMPLE PostgresReplicas.ReadsGoToTheFreshStandbyWithTheFewest
    LIBS assent::test_support assent::client PROGRAMS ${programs} ARGS --gtest_filter=-Mysql*)
  assent_test(NAME mysql_replicas_test LABEL mysql SOURCES $<TARGET_OBJECTS:replicas_test>
    LIBS assent::test_support assent::client PROGRAMS ${programs} ARGS --gtest_filter=Mysql*)

  assent_test(NAME doctor_test LABEL db system_quick
    SOURCES monitoring/doctor_test.cc
    LIBS assent_system_fixture assent::adapters_common assent::test_support assent::client
         nlohmann_json::nlohmann_json
    PROGRAMS ${programs})

  # Logs and traces for external collectors.
  assent_test(NAME telemetry_test LABEL db
    SOURCES monitoring/json_log_test.cc monitoring/tracing_test.cc
    LIBS assent_system_fixture assent::test_span_collector assent::test_doc_page assent::client
         assent::transport PkgConfig::HTTPLIB
    PROGRAMS ${programs})

  assent_test(NAME security_doc_test LABEL db SOURCES deployment/security_doc_test.cc
    LIBS assent::test_support assent::test_doc_page assent::client PROGRAMS ${programs})

  # Calls over HTTP.
  assent_test(NAME http_calls_test LABEL db system_quick memory
    SOURCES api/http_doc_test.cc api/http_group_test.cc api/http_locks_test.cc
            api/port_limits_test.cc
    LIBS assent::direct assent::test_scrape assent::test_support assent::test_doc_page
         assent::client nlohmann_json::nlohmann_json
    PROGRAMS ${programs})

  # Groups of coordinators as real processes: kills, freezes, partitions, members.
  add_library(assent_test_group STATIC
    cluster/failover.cc cluster/group_fixture.cc cluster/partition_fixture.cc cluster/probe.cc
    cluster/raw_node.cc cluster/thawed_leader.cc)
  target_include_directories(assent_test_group PUBLIC ${PROJECT_SOURCE_DIR})
  target_link_libraries(assent_test_group
    PUBLIC assent::test_bank assent::test_scrape assent::client assent::proto
    PRIVATE assent::ctl assent::rpc GTest::gtest assent::warnings)
  assent_chaos_test(NAME group_test COST 400
    SAMPLE GroupFailover.AFrozenLeaderAnswersNothingStaleWhenItResumes
           GroupPartition.TheMajorityContinuesAndTheMinorityAnswersNothingStale
           Survivors/LostMajority.TheRunbookRestoresTheClusterAndSplitsNoTransaction/LaggingFollower
    SOURCES recovery/backup_fixture.cc recovery/group_backup_load_test.cc
            recovery/group_backup_test.cc recovery/lost_majority_test.cc
            recovery/lost_transaction.cc
            deployment/engine_move_test.cc
            cluster/frozen_node_test.cc cluster/group_failover_test.cc
            cluster/group_members_test.cc cluster/group_partition_test.cc
            cluster/group_refusals_test.cc
    LIBS assent_test_group assent::rpc assent::test_doc_page nlohmann_json::nlohmann_json
    PROGRAMS ${programs})
  assent_test(NAME operators_together_test LABEL db system_quick
    SOURCES recovery/catalog_test.cc recovery/lost_transaction.cc
            recovery/operators_together_test.cc
    LIBS assent_test_group nlohmann_json::nlohmann_json
    PROGRAMS ${programs})
  assent_chaos_test(NAME groups_test
    SOURCES recovery/backup_fixture.cc
            cluster/groups_test.cc
    LIBS assent_test_group assent::coordinator_core assent::test_doc_page
         nlohmann_json::nlohmann_json
    PROGRAMS ${programs})
  assent_test(NAME groups_together_test LABEL chaos
    SOURCES cluster/groups_together_test.cc
    LIBS assent_test_group assent::coordinator_core nlohmann_json::nlohmann_json
    PROGRAMS ${programs})
  assent_test(NAME etcd_engine_test LABEL chaos COST 250
    SAMPLE EtcdEngine.AFrozenLeaderAnswersNothingStaleWhenItResumes
    SOURCES deployment/etcd_engine_test.cc deployment/etcd_health_test.cc
            deployment/etcd_partition_test.cc deployment/etcd_user_test.cc
    LIBS assent_test_group nlohmann_json::nlohmann_json
    PROGRAMS ${programs})
  assent_test(NAME console_test LABEL chaos COST 400
    SOURCES monitoring/console_test.cc monitoring/health_views_test.cc
    LIBS assent_test_group assent::test_browser
    PROGRAMS ${programs})
  assent_test(NAME locks_test LABEL chaos SOURCES transactions/locks_test.cc
    LIBS assent::test_scrape assent::test_support assent::client PROGRAMS ${programs})

  # Behind a real nginx.
  add_library(assent_slow_send SHARED ${PROJECT_SOURCE_DIR}/tests/support/network/slow_send.cc)
  set_target_properties(assent_slow_send PROPERTIES
    LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  target_link_libraries(assent_slow_send PRIVATE assent::warnings)
  assent_test(NAME nginx_test LABEL chaos
    SOURCES deployment/nginx_test.cc
    LIBS assent::test_support assent::test_doc_page assent::client
    PROGRAMS assentd assent_agent assent_slow_send)

  # Under a real Prometheus.
  add_library(assent_slow_disk SHARED ${PROJECT_SOURCE_DIR}/tests/support/process/slow_disk.cc)
  set_target_properties(assent_slow_disk PROPERTIES
    LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  target_link_libraries(assent_slow_disk PRIVATE ${CMAKE_DL_LIBS} assent::warnings)
  assent_test(NAME monitoring_test LABEL chaos COST 200
    SOURCES monitoring/alerts.cc monitoring/monitoring_limits_test.cc monitoring/monitoring_test.cc
            monitoring/runbook_doc_test.cc
            databases/losing_failover.cc
            recovery/lost_transaction.cc
    LIBS assent_test_group assent::test_prometheus assent::test_doc_page
         nlohmann_json::nlohmann_json PkgConfig::HTTPLIB
    PROGRAMS ${programs} assent_slow_disk)

  add_executable(assent_failover cluster/failover_main.cc)
  set_target_properties(assent_failover PROPERTIES OUTPUT_NAME assent-failover)
  target_link_libraries(assent_failover
    PRIVATE assent_test_group assent::options assent::warnings)
  add_dependencies(assent_failover ${programs})

  assent_test(NAME kubernetes_test LABEL db
    SOURCES deployment/kubernetes_test.cc
    LIBS assent::test_manifests assent::test_scrape assent::test_doc_page assent::client
    PROGRAMS ${programs})

  # docs/guides/databases.md, with either database next to PostgreSQL.
  assent_test(NAME databases_doc_test LABEL db
    SOURCES databases/databases_doc_test.cc databases/managed_databases_test.cc
    LIBS assent::mariadb_under_test assent::test_doc_page assent::pqxx assent::mysqlcppconn
    PROGRAMS ${programs} app_held)
  assent_test(NAME databases_doc_mysql_test LABEL mysql
    SOURCES databases/databases_doc_test.cc databases/managed_databases_test.cc
    LIBS assent::mysql_under_test assent::test_doc_page assent::pqxx assent::mysqlcppconn
    PROGRAMS ${programs} app_held)

  assent_test(NAME postgres_failover_test LABEL db
    SOURCES databases/losing_failover.cc databases/postgres_failover_test.cc
    LIBS assent::test_support assent::client nlohmann_json::nlohmann_json
    PROGRAMS ${programs})
  assent_test(NAME mysql_system_test LABEL mysql
    SOURCES databases/mysql_failover_test.cc databases/mysql_test.cc
            ../adapters/mysql/mysql_relay.cc
    LIBS assent_system_fixture assent::test_support assent::client
    PROGRAMS ${programs})
endif()
