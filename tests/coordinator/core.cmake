assent_test(NAME coordinator_core_test LABEL unit ONE_THREAD
  LIBS assent::coordinator_core
  SOURCES core/absence_test.cc core/advice_test.cc core/answer_fold_test.cc
          core/typed_column_test.cc core/client_liveness_test.cc core/deadlocks_test.cc
          core/decision_table_test.cc core/group_voter_test.cc core/inquiry_test.cc
          core/key_archive_test.cc core/key_home_test.cc core/one_phase_test.cc
          core/stage_recovery_test.cc core/succession_test.cc core/abort_streaks_test.cc
          core/lock_queues_test.cc
          core/audit_state_test.cc core/phase_two_test.cc core/resolution_test.cc
          core/restore_test.cc core/trace_context_test.cc core/two_phase_test.cc)
