# coordinator/core: the protocol, pure. No thread, clock, socket, file.
add_library(assent_coordinator_core STATIC
  absence.cc answer_fold.cc collation.cc time_text.cc typed_column.cc attendance.cc commit_protocol.cc deadlocks.cc decision_table.cc ended_transactions.cc exact_number.cc inquiry.cc join_table.cc key_home.cc lock_queues.cc named_locks.cc operator_acts.cc phase_two.cc advice.cc resolution.cc resource_catalog.cc proven_state.cc restore.cc
  history_watch.cc resource_history.cc succession.cc torn_list.cc
  key_archive.cc one_phase.cc one_phase_outcomes.cc stage_recovery.cc three_phase.cc trace_context.cc two_phase.cc types.cc)
add_library(assent::coordinator_core ALIAS assent_coordinator_core)
target_link_libraries(assent_coordinator_core PUBLIC assent::base assent::quorum PRIVATE assent_sha256 assent::warnings)
