if(ASSENT_GRPC)
  assent_test(NAME client_test LABEL unit LIBS assent::client assent::rpc nlohmann_json::nlohmann_json
    SOURCES app_held_test.cc attending_test.cc begun_ahead_test.cc call_stream_test.cc commit_test.cc decide_test.cc early_prepare_test.cc error_vectors_test.cc outcome_vectors_test.cc receipt_vectors_test.cc groups_test.cc
            held_join_test.cc join_end_test.cc join_test.cc learned_agents_test.cc local_commit_vectors_test.cc lock_lease_test.cc run_test.cc sessions_test.cc several_agents_test.cc sql_templates_test.cc value_test.cc work_test.cc)

  # tests/access runs it.
  add_executable(access_libassent_calls ../access/libassent_calls.cc)
  target_link_libraries(access_libassent_calls PRIVATE assent::client GTest::gmock assent::warnings)

  # The C++ blocks of the manual become client_sample_<number>.inc, which db/service_test.cc runs.
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/docs/guides/client.md)
  file(READ ${PROJECT_SOURCE_DIR}/docs/guides/client.md page)
  set(number 0)
  while(page MATCHES "```cpp\n([^`]*)```(.*)")
    set(page "${CMAKE_MATCH_2}")
    math(EXPR number "${number} + 1")
    file(CONFIGURE OUTPUT client_sample_${number}.inc CONTENT "${CMAKE_MATCH_1}" @ONLY)
  endwhile()
  assent_test(NAME client_db_test LABEL db default
    SOURCES db/call_savepoints_test.cc db/mysql_test.cc db/pqxx_test.cc db/publish_test.cc db/served_call_test.cc db/service_test.cc
    LIBS assent_system_fixture assent::adapters_common assent::outbox_schema assent::pqxx assent::mysqlcppconn PROGRAMS assentd assent_agent assentctl)
  target_include_directories(client_db_test PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
  if(ASSENT_FAILPOINTS)
    assent_test(NAME client_calls_crash_test LABEL chaos SOURCES db/served_call_crash_test.cc
      SAMPLE Steps/CallsCrashTest.BothDatabasesMatchTheOutcome/coord_parking_prepared_coordinator
             Steps/CallsCrashTest.BothDatabasesMatchTheOutcome/coord_join_sealed_mariadb
      LIBS assent_system_fixture assent::pqxx assent::mysqlcppconn PROGRAMS assentd assent_agent)
  endif()

  # The same tests with the libpqxx 7 of tests/client/fetch-pqxx7. assent_test_support uses libpqxx too, so it is compiled again.
  if(EXISTS "${ASSENT_PQXX7_PREFIX}/lib/libpqxx.so")
    get_target_property(support assent_test_support SOURCES)
    list(TRANSFORM support PREPEND ${PROJECT_SOURCE_DIR}/tests/support/)
    assent_test(NAME client_pqxx7_test LABEL pqxx7 SOURCES db/pqxx_test.cc ${support}
      LIBS -Wl,${ASSENT_PQXX7_PREFIX}/lib/libpqxx.so,${ASSENT_PQXX7_PREFIX}/lib/libstdc++.so.6
           assent_system_fixture assent::mysqlcppconn PkgConfig::LIBMARIADB)
    target_include_directories(client_pqxx7_test SYSTEM PRIVATE ${ASSENT_PQXX7_PREFIX}/include)
    target_link_options(client_pqxx7_test PRIVATE LINKER:-rpath,${ASSENT_PQXX7_PREFIX}/lib)
  endif()
endif()
