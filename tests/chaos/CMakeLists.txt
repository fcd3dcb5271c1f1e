if(ASSENT_GRPC AND ASSENT_FAILPOINTS)
  add_library(assent_walk OBJECT walk.cc walk_test.cc)
  target_link_libraries(assent_walk PUBLIC assent::test_scrape assent::client assent::proto assent::rpc
    assent::test_support GTest::gmock PRIVATE assent::warnings)
  # One crash-point test in several configurations: `stretches` is the filter that selects cases of walk_test.cc. The
  # log engine is Raft, or etcd if there is a fifth argument.
  function(walk NAME LABEL SERVER STRETCHES)
    set(engine raft)
    if(ARGC GREATER 4)
      set(engine ${ARGV4})
    endif()
    assent_test(NAME ${NAME} LABEL ${LABEL} COST 200
      LIBS assent_walk assent::${SERVER}_under_test assent::on_${engine}
      PROGRAMS assentd assent_agent ARGS --gtest_filter=${STRETCHES})
  endfunction()

  walk(chaos_sample_two_phase default mariadb SampleTwoPhase/*)
  walk(chaos_sample_three_phase default mariadb SampleThreePhase/*)
  # Regular run: half of the cases in plaintext, the others with TLS. Each configuration has two entries that split the
  # steps, so that it can use both cores.
  walk(chaos_walk_coordinator chaos mariadb Coordinator/*:CoordinatorTls/*)
  walk(chaos_walk_agents chaos mariadb Agents/*:AgentsTls/*)
  assent_test(NAME chaos_leaderless LABEL chaos SOURCES leaderless_test.cc SAMPLE Each/LeaderlessTest.AgentsEndIt/AfterPreCommit
    LIBS assent::test_bank PROGRAMS assentd assent_agent)
  # Three-phase commit: all cases on both engines.
  foreach(killed coordinator postgres_agent mariadb_agent postgres mariadb)
    walk(chaos_walk_three_phase_${killed} chaos mariadb ThreePhase/*__kill_${killed})
    walk(chaos_walk_etcd_three_phase_${killed} chaos mariadb ThreePhase/*__kill_${killed} etcd)
  endforeach()
  # All of them with TLS.
  walk(chaos_walk_coordinator_tls chaos_tls mariadb Coordinator*Tls/*)
  walk(chaos_walk_agents_tls chaos_tls mariadb Agents*Tls/*)
  # The half that runs in plaintext neither in the regular run nor above.
  walk(chaos_walk_coordinator_rest chaos_rest mariadb CoordinatorRest/*)
  walk(chaos_walk_agents_rest chaos_rest mariadb AgentsRest/*)
  # The cases that differ on MySQL: its agent stops, and one of the two is killed.
  set(mysql *__mariadb_agent__kill_mariadb*)
  walk(chaos_walk_mysql mysql mysql Agents/${mysql}:AgentsTls/${mysql})
  walk(chaos_walk_mysql_tls chaos_tls mysql Agents*Tls/${mysql})
  # On etcd, in the regular run, the coordinator is killed at each of its own steps, half of them
  # with TLS. The full set is in soak, because a killed coordinator must wait for its lease to
  # expire.
  walk(chaos_walk_etcd chaos mariadb
    Coordinator/*__kill_coordinator:CoordinatorTls/*__kill_coordinator etcd)
  walk(chaos_walk_etcd_coordinator chaos_rest mariadb Coordinator* etcd)
  walk(chaos_walk_etcd_agents chaos_rest mariadb Agents* etcd)
endif()
