# coordinator/offline: `assentd inspect` and `assentd backup`, which read a stopped node's directory.
add_library(assent_coordinator_offline STATIC
  commands.cc offline_backup.cc report.cc stopped_node.cc)
add_library(assent::coordinator_offline ALIAS assent_coordinator_offline)
target_link_libraries(assent_coordinator_offline
  PUBLIC assent::coordinator_server PRIVATE nlohmann_json::nlohmann_json assent::warnings)
