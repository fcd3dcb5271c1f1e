# ctl: assentctl. A library for its tests, and a main. It needs no database library: the SQL that it
# shows is text.
add_custom_command(OUTPUT install_script.cc VERBATIM
  DEPENDS cluster/install.sh ${PROJECT_SOURCE_DIR}/cmake/EmbedFiles.cmake
  COMMAND ${CMAKE_COMMAND} -D OUTPUT=${CMAKE_CURRENT_BINARY_DIR}/install_script.cc
          -D HEADER=ctl/cluster/layout.h -D NAMESPACE=assent::ctl::cluster
          -P ${PROJECT_SOURCE_DIR}/cmake/EmbedFiles.cmake ${CMAKE_CURRENT_SOURCE_DIR}/cluster/install.sh)
add_library(assent_ctl STATIC
  command.cc connection.cc ctl.cc nodes.cc
  admin/audit_command.cc admin/certs_command.cc admin/groups.cc admin/member_command.cc
  admin/maintenance_command.cc admin/policy_command.cc admin/resource_command.cc
  backup/backup_command.cc backup/backup_point_command.cc backup/backup_writer.cc
  cluster/command.cc cluster/inventory.cc cluster/layout.cc cluster/merge.cc cluster/toml_document.cc cluster/update_plan.cc
  dev/cluster.cc dev/command.cc dev/databases.cc dev/directory.cc dev/readiness.cc dev/supervisor.cc dev/user_command.cc
  health/doctor_command.cc health/health_report.cc health/node_checks.cc
  lock/child.cc lock/child_guard.cc lock/descendants.cc lock/lock_command.cc
  output/csv.cc output/manual_sql.cc output/render_calls.cc output/render_certs.cc output/render_in_doubt.cc
  output/render_json.cc output/render_outbox.cc output/render_text.cc output/render_timing.cc
  output/table.cc
  transactions/ask_command.cc transactions/in_doubt_command.cc transactions/transaction_command.cc
  transactions/outbox_command.cc transactions/resolve_command.cc transactions/torn_command.cc
  ${CMAKE_CURRENT_BINARY_DIR}/install_script.cc)
add_library(assent::ctl ALIAS assent_ctl)
target_link_libraries(assent_ctl
  PUBLIC assent::base assent::health assent::options assent::proto
  PRIVATE assent::access assent::acts_wire assent::adapters_common assent::backup assent::certs assent::net assent::outbox_schema assent::rpc
          nlohmann_json::nlohmann_json tomlplusplus::tomlplusplus assent::warnings)

add_executable(assentctl main.cc)
target_link_libraries(assentctl PRIVATE assent::ctl assent::warnings)
