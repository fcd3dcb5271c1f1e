# participant-agent/journal: the agent's small durable state. std, posix and base only.
add_library(assent_agent_journal STATIC coverage.cc fsync_worker.cc journal.cc journal_file.cc journal_format.cc voter_text.cc)
add_library(assent::agent_journal ALIAS assent_agent_journal)
target_link_libraries(assent_agent_journal PUBLIC assent::base assent::quorum PRIVATE assent::warnings)
