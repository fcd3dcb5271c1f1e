# coordinator/server: the shell around the cores. The driver needs neither gRPC nor .proto, so that
# ThreadSanitizer can watch it; what does is below.
add_library(assent_coordinator_driver STATIC
  absent_branches.cc act_recorder.cc admission.cc agent_registry.cc attending_clients.cc backup_points.cc backups.cc catalog_keeper.cc deadlock_breaker.cc driver.cc driver_metrics.cc drivers.cc end_batch.cc
  examinations.cc finishing_transactions.cc found_text.cc group_count.cc group_keeper.cc group_metrics.cc group_share.cc group_upkeep.cc handover.cc evidence.cc in_doubt.cc inspections.cc joins.cc left_keys.cc live_transactions.cc
  locks.cc log_follower.cc member_guard.cc node.cc operator_calls.cc past_transactions.cc queries.cc quiet_moments.cc recorded_transactions.cc resolutions.cc
  transaction_ages.cc transaction_views.cc views.cc watched_owners.cc)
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
            -D HEADER=coordinator/server/console_files.h -D NAMESPACE=assent::coordinator
            -P ${PROJECT_SOURCE_DIR}/cmake/EmbedFiles.cmake ${console_files})

  add_library(assent_coordinator_server STATIC ${CMAKE_CURRENT_BINARY_DIR}/console_files.cc console.cc console_survey.cc health_metrics.cc
    admin_service.cc agent_link.cc agent_links.cc attend_stream.cc backup_stream.cc catalog_proto.cc client_stream.cc conversation.cc
    direct_client.cc direct_link.cc etcd_health.cc etcd_options.cc grpc_link.cc
    first_members.cc further_groups.cc further_logs.cc group_proto.cc http_calls.cc join_proto.cc lock_proto.cc lock_service.cc member_versions.cc metrics_page.cc operator_proto.cc options.cc proto_convert.cc record_codec.cc record_proto.cc restore_node.cc
    server.cc transaction_service.cc)
  add_library(assent::coordinator_server ALIAS assent_coordinator_server)
  target_link_libraries(assent_coordinator_server
    PUBLIC assent::acts_wire assent::backup assent::coordinator_driver assent::direct_server assent::health assent::http assent::http_api assent::link assent::link_metrics
           assent::tracing assent::transport_page assent::txlog_etcd assent::txlog_replicated assent::rpc
           assent::proto assent::options
    PRIVATE assent::adapters_common assent::warnings)

  add_executable(assentd main.cc)
  target_link_libraries(assentd PRIVATE assent::coordinator_offline assent::coordinator_server assent::warnings)
endif()
