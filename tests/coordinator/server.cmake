# The driver with fakes around it: no gRPC, so it also runs under ThreadSanitizer.
assent_test(NAME coordinator_driver_test LABEL unit
  LIBS assent::coordinator_driver
  SOURCES server/driver_fixture.cc server/fake_log.cc server/server_access_test.cc
          server/server_agents_test.cc server/server_operators_test.cc server/server_outbox_test.cc
          server/backup/server_backup_point_test.cc server/backup/server_backup_test.cc
          server/cluster/server_group_test.cc server/cluster/group_upkeep_test.cc
          server/cluster/reach_watch_test.cc server/cluster/server_group_count_test.cc
          server/cluster/server_member_guard_test.cc
          server/driver/drivers_test.cc server/driver/server_log_test.cc
          server/driver/server_random_test.cc server/driver/server_start_test.cc
          server/driver/server_threads_test.cc
          server/joins/server_held_joins_test.cc server/joins/server_joins_test.cc
          server/joins/server_parkings_test.cc server/joins/server_receipts_test.cc
          server/locks/server_deadlocks_test.cc server/locks/server_locks_test.cc
          server/monitoring/server_health_test.cc server/monitoring/group_metrics_test.cc
          server/monitoring/server_metrics_test.cc server/monitoring/server_tracing_test.cc
          server/recovery/server_evidence_test.cc server/recovery/server_in_doubt_test.cc
          server/resources/server_catalog_test.cc server/resources/server_examinations_test.cc
          server/transactions/server_absent_branches_test.cc
          server/transactions/server_app_held_test.cc server/transactions/server_own_votes_test.cc
          server/transactions/server_promotion_test.cc
          server/transactions/server_attending_clients_test.cc
          server/transactions/server_begin_ahead_test.cc server/transactions/server_clients_test.cc
          server/transactions/server_three_phase_test.cc server/transactions/server_tickets_test.cc
          server/transactions/server_timing_test.cc)

if(TARGET assent::coordinator_server)
  assent_test(NAME coordinator_server_test LABEL unit memory COST 90
    LIBS assent::coordinator_offline assent::test_support
    SOURCES server/api/server_attend_test.cc server/api/server_grpc_app_held_test.cc server/api/sql_templates_test.cc
            server/api/server_grpc_backup_test.cc server/api/server_grpc_stream_test.cc
            server/api/server_grpc_test.cc
            server/records/server_codec_test.cc server/records/server_remembered_test.cc
            server/server_options_test.cc
            offline/server_restore_test.cc offline/stopped_node_test.cc)

  # HTTP and TLS come from libraries that ThreadSanitizer does not instrument.
  assent_test(NAME tracing_test LABEL unit LIBS assent::test_doc_page assent::test_span_collector assent::tracing
    SOURCES tracing/collector_test.cc tracing/export_settings_test.cc tracing/span_exporter_test.cc tracing/spans_test.cc)
endif()
