# adapters/postgres: the XA verbs over libpq.
add_library(assent_postgres STATIC
  postgres.cc
  branch/branch_steps.cc branch/column_watch.cc branch/freshness.cc branch/order_guard.cc
  branch/read_only.cc branch/snapshot.cc branch/standby.cc branch/work_ahead.cc branch/work_session.cc
  branch/work_stream.cc
  connection/connection.cc connection/cursor.cc connection/pipeline.cc connection/settings.cc
  connection/sql_session.cc
  doctor/examine.cc doctor/probe.cc doctor/setup.cc
  finish/finish_session.cc finish/inspect.cc finish/look_up.cc finish/one_phase.cc
  locks/lock_waits.cc locks/locks.cc locks/open_sessions.cc
  replication/commit_rows.cc replication/history.cc replication/vote_positions.cc
  sql/classify.cc sql/evidence.cc sql/owner.cc sql/result.cc sql/session_traces.cc sql/statement.cc
  sql/values.cc sql/wal_access.cc)
add_library(assent::postgres ALIAS assent_postgres)
target_link_libraries(assent_postgres PUBLIC assent::adapters_common
  PRIVATE PkgConfig::LIBPQ assent::warnings)
