if(ASSENT_GRPC)
  assent_test(NAME client_test LABEL unit LIBS assent::client assent::rpc
    SOURCES app_held_test.cc attending_test.cc begun_ahead_test.cc call_stream_test.cc commit_test.cc decide_test.cc early_prepare_test.cc groups_test.cc
            join_test.cc lock_lease_test.cc sessions_test.cc several_agents_test.cc value_test.cc work_test.cc)
endif()
