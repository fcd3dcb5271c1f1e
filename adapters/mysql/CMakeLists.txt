# MySQL and MariaDB over the C client library of MariaDB, whose headers only these files see.
add_library(assent_mysql STATIC
  app_session.cc arithmetic.cc connection.cc detached.cc errors.cc examine.cc finish.cc finish_memory.cc
  finish_session.cc gtid.cc identity.cc history.cc inspect.cc kill.cc leftovers.cc lexer.cc limited_rows.cc lock_waits.cc look_up.cc mysql.cc origin.cc
  open_sessions.cc order_guard.cc position.cc primary.cc probe.cc replica.cc rights.cc routine.cc routines.cc screening.cc server_facts.cc server_watch.cc setup.cc snapshot.cc statement.cc
  login_defaults.cc prepared_quota.cc session_timeouts.cc sql_session.cc statement_cache.cc succession.cc values.cc
  detached_holders.cc metadata_waits.cc replication_hazards.cc typed_sql.cc
  delete_rows.cc listing.cc local_names.cc witness.cc work_ahead.cc work_session.cc)
add_library(assent::mysql ALIAS assent_mysql)
target_include_directories(assent_mysql PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(assent_mysql PUBLIC assent::adapters_common
                      PRIVATE PkgConfig::LIBMARIADB assent::warnings)
