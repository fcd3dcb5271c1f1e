# The driver with fakes around it: no gRPC, so it also runs under ThreadSanitizer.
assent_test(NAME coordinator_driver_test LABEL unit LIBS assent::coordinator_driver
  SOURCES driver_fixture.cc drivers_test.cc fake_log.cc server_absent_branches_test.cc server_access_test.cc server_agents_test.cc server_app_held_test.cc server_own_votes_test.cc server_promotion_test.cc server_attending_clients_test.cc server_backup_point_test.cc server_backup_test.cc
          server_begin_ahead_test.cc server_catalog_test.cc server_clients_test.cc server_deadlocks_test.cc server_evidence_test.cc server_examinations_test.cc server_group_test.cc server_health_test.cc server_in_doubt_test.cc server_held_joins_test.cc server_joins_test.cc server_locks_test.cc server_log_test.cc
          group_metrics_test.cc group_upkeep_test.cc reach_watch_test.cc server_group_count_test.cc server_member_guard_test.cc server_metrics_test.cc server_operators_test.cc server_outbox_test.cc server_random_test.cc
          server_start_test.cc server_three_phase_test.cc server_threads_test.cc server_tickets_test.cc
          server_timing_test.cc server_tracing_test.cc)

if(TARGET assent::coordinator_server)
  assent_test(NAME coordinator_server_test LABEL unit memory COST 90 LIBS assent::coordinator_offline assent::test_support
    SOURCES server_attend_test.cc server_codec_test.cc server_grpc_app_held_test.cc server_grpc_backup_test.cc server_grpc_stream_test.cc server_grpc_test.cc
            server_options_test.cc server_remembered_test.cc server_restore_test.cc stopped_node_test.cc)

  # HTTP and TLS come from libraries that ThreadSanitizer can't see into.
  assent_test(NAME tracing_test LABEL unit LIBS assent::test_doc_page assent::test_span_collector assent::tracing
    SOURCES tracing/collector_test.cc tracing/export_settings_test.cc tracing/span_exporter_test.cc tracing/spans_test.cc)
endif()
