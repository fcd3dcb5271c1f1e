# Installs the systemd unit of `program` and its config. `cmake --install` and cpack run it, because only
# they know the prefix. The config goes to /etc with the prefix /usr, and otherwise to etc below the prefix.
# An existing config is kept.
set(etc "${CMAKE_INSTALL_PREFIX}/etc")
set(in_unit "/usr/bin/" "${CMAKE_INSTALL_PREFIX}/bin/" "/etc/assent/" "${etc}/assent/")  # Pairs: old, new.
if(CMAKE_INSTALL_PREFIX MATCHES "^(.*)/usr$")  # cpack stages the files in a folder that becomes the root.
  set(etc "${CMAKE_MATCH_1}/etc")
  set(in_unit)
endif()
set(deploy "${CMAKE_CURRENT_LIST_DIR}/../deploy")
if(NOT EXISTS "$ENV{DESTDIR}${etc}/assent/${program}.toml")
  file(INSTALL "${deploy}/${program}.toml" DESTINATION "${etc}/assent")
endif()
set(unit "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/lib/systemd/system/${program}.service")
message(STATUS "Installing: ${unit}")
file(READ "${deploy}/systemd/${program}.service" text)
while(in_unit)
  list(POP_FRONT in_unit before after)
  string(REPLACE "${before}" "${after}" text "${text}")
endwhile()
file(WRITE "${unit}" "${text}")
file(CHMOD "${unit}" PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
