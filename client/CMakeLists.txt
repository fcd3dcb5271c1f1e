# client: libassent. Its public headers (assent.h and what it includes) need std and base/status.h
# only; gRPC and protobuf stay behind client/internal.
set(client_sources
  app_session.cc ask.cc batch.cc client.cc context.cc environment.cc join.cc lock.cc outcome.cc run.cc session_guard.cc transaction.cc value.cc
  internal/body.cc internal/fork.cc internal/join_calls.cc internal/local_commit.cc internal/session_watch.cc internal/text_check.cc
  internal/transaction_join.cc internal/transaction_operations.cc
  internal/agent_choice.cc internal/agent_directory.cc internal/agent_impl.cc internal/agent_set.cc internal/app_branch_impl.cc internal/begun_ahead.cc internal/branch_impl.cc
  internal/call_stream.cc internal/convert.cc internal/begin_request.cc internal/enlist.cc internal/legacy_steps.cc internal/verdict.cc
  internal/coordinators.cc internal/error_messages.cc internal/finished_reports.cc internal/goodbye.cc internal/held_lock.cc internal/results.cc internal/rpc.cc
  internal/session_threads.cc internal/sessions.cc internal/transaction_impl.cc internal/work_failure.cc)
add_subdirectory(library)
if(ASSENT_CLIENT_ONLY)
  return()
endif()
add_library(assent_client STATIC ${client_sources})
add_library(assent::client ALIAS assent_client)
target_link_libraries(assent_client PUBLIC assent::base PRIVATE assent::direct assent::rpc assent::proto assent::warnings)

# The header-only driver integrations. Other projects get them from library/assent-drivers.cmake.
add_library(assent::pqxx INTERFACE IMPORTED GLOBAL)
target_link_libraries(assent::pqxx INTERFACE assent::client PkgConfig::LIBPQXX)
add_library(assent::mysqlcppconn INTERFACE IMPORTED GLOBAL)
target_link_libraries(assent::mysqlcppconn INTERFACE assent::client mysqlcppconn)
