# participant-agent/server: the shell around the cores. The driver needs neither gRPC nor .proto, so
# that ThreadSanitizer can watch it and the simulator run it; what does is below.
add_library(assent_agent_driver STATIC
  agent_metrics.cc convert.cc driver.cc driver_app_held.cc driver_evidence.cc driver_inspect.cc driver_link.cc driver_locks.cc driver_voters.cc driver_work.cc
  voter_seats.cc)
add_library(assent::agent_driver ALIAS assent_agent_driver)
target_link_libraries(assent_agent_driver
  PUBLIC assent::agent_core assent::agent_journal assent::adapters_common assent::metrics_page
         assent::options
  PRIVATE assent::warnings)

if(ASSENT_GRPC)
  add_library(assent_agent_server STATIC
    branch_service.cc database_threads.cc direct_branches.cc direct_link_stream.cc finish_pool.cc grpc_link_stream.cc
    http_calls.cc inspector.cc link.cc link_stream.cc lock_reader.cc login_gate.cc looker.cc
    loss_review.cc
    measured_manager.cc options.cc proto_convert.cc query_desk.cc replica_router.cc replica_set.cc
    address_watcher.cc resource_url.cc resource_watcher.cc row_writer.cc server.cc
    voter_links.cc voter_service.cc work_session.cc)
  add_library(assent::agent_server ALIAS assent_agent_server)
  target_link_libraries(assent_agent_server
    PUBLIC assent::agent_driver assent::direct_server assent::http assent::http_api assent::link assent::link_metrics assent::proto assent::rpc
    PRIVATE assent::warnings)

  # Only the program links the adapters.
  add_executable(assent_agent main.cc)
  add_executable(assent-agent ALIAS assent_agent)
  set_target_properties(assent_agent PROPERTIES OUTPUT_NAME assent-agent)
  target_link_libraries(assent_agent PRIVATE assent::agent_server assent::adapters assent::warnings)
endif()
