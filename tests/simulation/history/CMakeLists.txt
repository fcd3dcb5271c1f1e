# The history of one resource: the real cores, with model servers that are restored and forked.
if(ASSENT_FAILPOINTS)
  assent_test(NAME history_story_test LABEL sim LIBS assent::system_simulation
    SOURCES history_story_test.cc model_leader.cc model_server.cc)
endif()
