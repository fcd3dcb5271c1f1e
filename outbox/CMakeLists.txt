# outbox: transactional messages and HTTP participants (docs/internals/outbox.md).
add_subdirectory(core)
add_subdirectory(store)
add_subdirectory(destinations)
add_subdirectory(relay)
