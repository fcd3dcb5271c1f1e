# coordinator/server: the shell around the cores. The driver needs neither gRPC nor .proto, so that
# ThreadSanitizer can watch it; what does is below.
add_library(assent_coordinator_driver STATIC
  transactions/absent_branches.cc audit/audit_recorder.cc transactions/admission.cc state/agent_registry.cc transactions/attending_clients.cc backup/backup_points.cc backup/backups.cc resources/catalog_keeper.cc locks/deadlock_breaker.cc driver/driver.cc state/driver_metrics.cc driver/drivers.cc transactions/end_batch.cc
  resources/examinations.cc transactions/finishing_transactions.cc audit/found_text.cc cluster/group_count.cc driver/group_keeper.cc monitoring/group_metrics.cc cluster/group_share.cc cluster/group_upkeep.cc cluster/handover.cc recovery/evidence.cc recovery/in_doubt.cc recovery/inspections.cc joins/joins.cc state/left_keys.cc transactions/live_transactions.cc
  locks/locks.cc driver/log_follower.cc cluster/member_guard.cc state/node.cc resources/resource_maintenance.cc state/past_transactions.cc queries/queries.cc transactions/commit_barrier.cc transactions/recorded_transactions.cc recovery/resolutions.cc
  locks/transaction_ages.cc transactions/transaction_views.cc transactions/views.cc locks/watched_owners.cc)
add_library(assent::coordinator_driver ALIAS assent_coordinator_driver)
target_link_libraries(assent_coordinator_driver
  PUBLIC assent::base assent::coordinator_core assent::metrics
  PRIVATE assent::acts assent::adapters_common assent::warnings)

if(ASSENT_GRPC)
  # The console's page is part of the program.
  set(console_files console.css console.js drawings.js figures.js icon.svg index.html tables.js)
  list(TRANSFORM console_files PREPEND ${PROJECT_SOURCE_DIR}/coordinator/console/)
  add_custom_command(OUTPUT console_files.cc VERBATIM
    DEPENDS ${console_files} ${PROJECT_SOURCE_DIR}/cmake/EmbedFiles.cmake
    COMMAND ${CMAKE_COMMAND} -D OUTPUT=${CMAKE_CURRENT_BINARY_DIR}/console_files.cc
            -D HEADER=coordinator/server/api/console_files.h -D NAMESPACE=assent::coordinator
            -P ${PROJECT_SOURCE_DIR}/cmake/EmbedFiles.cmake ${console_files})

  add_library(assent_coordinator_server STATIC ${CMAKE_CURRENT_BINARY_DIR}/console_files.cc api/console.cc api/console_survey.cc monitoring/health_metrics.cc
    api/admin_service.cc links/agent_link.cc links/agent_links.cc api/attend_stream.cc api/backup_stream.cc resources/records.cc api/client_stream.cc api/conversation.cc
    api/direct_client.cc links/direct_link.cc monitoring/etcd_health.cc config/etcd_options.cc links/grpc_link.cc
    config/first_members.cc further_groups.cc further_logs.cc cluster/records.cc api/http_calls.cc joins/calls.cc locks/calls.cc api/lock_service.cc driver/member_versions.cc monitoring/metrics_page.cc recovery/calls.cc config/options.cc transactions/calls.cc records/record_codec.cc records/record_proto.cc restore_node.cc
    server.cc api/transaction_service.cc)
  add_library(assent::coordinator_server ALIAS assent_coordinator_server)
  target_link_libraries(assent_coordinator_server
    PUBLIC assent::acts_wire assent::backup assent::coordinator_driver assent::direct_server assent::health assent::http assent::http_api assent::link assent::link_metrics
           assent::tracing assent::transport_page assent::txlog_etcd assent::txlog_replicated assent::rpc
           assent::proto assent::options
    PRIVATE assent::adapters_common assent::warnings)

  add_executable(assentd main.cc)
  target_link_libraries(assentd PRIVATE assent::coordinator_offline assent::coordinator_server assent::warnings)
endif()
