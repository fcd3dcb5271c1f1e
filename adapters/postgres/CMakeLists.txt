# adapters/postgres: the XA verbs over libpq.
add_library(assent_postgres STATIC
  branch_steps.cc classify.cc connection.cc cursor.cc evidence.cc examine.cc finish_session.cc history.cc inspect.cc one_phase.cc
  lock_waits.cc locks.cc look_up.cc open_sessions.cc order_guard.cc owner.cc pipeline.cc postgres.cc probe.cc read_only.cc result.cc settings.cc setup.cc snapshot.cc standby.cc
  column_watch.cc freshness.cc session_traces.cc sql_session.cc statement.cc values.cc vote_positions.cc wal_access.cc work_ahead.cc work_session.cc work_stream.cc)
add_library(assent::postgres ALIAS assent_postgres)
target_link_libraries(assent_postgres PUBLIC assent::adapters_common
  PRIVATE PkgConfig::LIBPQ assent::warnings)
