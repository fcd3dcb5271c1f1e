# ctl: assentctl. A library for its tests, and a main. It needs no database library: the SQL that it
# shows is text.
add_custom_command(OUTPUT install_script.cc VERBATIM
  DEPENDS cluster/install.sh ${PROJECT_SOURCE_DIR}/cmake/EmbedFiles.cmake
  COMMAND ${CMAKE_COMMAND} -D OUTPUT=${CMAKE_CURRENT_BINARY_DIR}/install_script.cc
          -D HEADER=ctl/cluster/layout.h -D NAMESPACE=assent::ctl::cluster
          -P ${PROJECT_SOURCE_DIR}/cmake/EmbedFiles.cmake ${CMAKE_CURRENT_SOURCE_DIR}/cluster/install.sh)
add_library(assent_ctl STATIC ask_command.cc audit_command.cc backup_command.cc backup_point_command.cc backup_writer.cc certs_command.cc child.cc child_guard.cc command.cc csv.cc descendants.cc connection.cc ctl.cc
  cluster/command.cc cluster/inventory.cc cluster/layout.cc ${CMAKE_CURRENT_BINARY_DIR}/install_script.cc
  dev/cluster.cc dev/command.cc dev/databases.cc dev/directory.cc dev/supervisor.cc
  doctor_command.cc groups.cc hand_sql.cc health_report.cc in_doubt_command.cc lock_command.cc member_command.cc node_checks.cc nodes.cc transaction_command.cc maintenance_command.cc render_certs.cc render_in_doubt.cc
  outbox_command.cc policy_command.cc render_json.cc render_outbox.cc render_text.cc render_timing.cc resolve_command.cc resource_command.cc table.cc torn_command.cc)
add_library(assent::ctl ALIAS assent_ctl)
target_link_libraries(assent_ctl
  PUBLIC assent::base assent::health assent::options assent::proto
  PRIVATE assent::access assent::acts_wire assent::adapters_common assent::backup assent::certs assent::net assent::outbox_schema assent::rpc
          nlohmann_json::nlohmann_json assent::warnings)

add_executable(assentctl main.cc)
target_link_libraries(assentctl PRIVATE assent::ctl assent::warnings)
