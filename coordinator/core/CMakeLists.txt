# coordinator/core: the protocol, pure. No thread, clock, socket, file.
add_library(assent_coordinator_core STATIC
  decision_table.cc ended_transactions.cc key_home.cc named_locks.cc audit_state.cc
  resource_catalog.cc resource_history.cc key_archive.cc one_phase_outcomes.cc types.cc
  commit/absence.cc commit/commit_protocol.cc commit/inquiry.cc commit/phase_two.cc
  commit/one_phase.cc commit/stage_recovery.cc commit/three_phase.cc commit/two_phase.cc
  history/history_watch.cc history/succession.cc history/torn_list.cc
  locks/deadlocks.cc locks/lock_queues.cc
  queries/answer_fold.cc queries/collation.cc queries/time_text.cc queries/typed_column.cc
  queries/exact_number.cc
  recovery/advice.cc recovery/resolution.cc recovery/proven_state.cc recovery/restore.cc
  transactions/abort_streaks.cc transactions/call_accounts.cc transactions/client_liveness.cc transactions/join_table.cc
  transactions/parkings.cc transactions/service_calls.cc transactions/trace_context.cc)
add_library(assent::coordinator_core ALIAS assent_coordinator_core)
target_link_libraries(assent_coordinator_core PUBLIC assent::base assent::quorum PRIVATE assent_sha256 assent::warnings)
