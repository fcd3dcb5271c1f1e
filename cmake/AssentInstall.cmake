# The layout of `cmake --install`, and the Debian packages that `cpack -G DEB` builds from it: one for each component.
# The target `shipped` builds all of it. libassent is installed by client/library.
include(GNUInstallDirs)

# Builds with stop points contain seeded bugs.
if(ASSENT_FAILPOINTS)
  install(CODE "message(FATAL_ERROR \"This build is for tests (ASSENT_FAILPOINTS): install a build made with --preset release\")"
          ALL_COMPONENTS)
  return()
endif()

# The programs need the compiler's libraries, which may be newer than the system's. Each package has a copy.
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/shipped)
set(runtime)
foreach(library IN LISTS ASSENT_GCC_RUNTIME)
  cmake_path(GET library FILENAME name)
  list(APPEND runtime ${PROJECT_BINARY_DIR}/shipped/${name})
  add_custom_command(OUTPUT ${PROJECT_BINARY_DIR}/shipped/${name} DEPENDS ${library} VERBATIM
    COMMAND ${CMAKE_STRIP} --strip-unneeded -o ${PROJECT_BINARY_DIR}/shipped/${name} ${library})
endforeach()
configure_file(deploy/debian/gcc-runtime.txt.in shipped/gcc-runtime.txt @ONLY)

add_custom_target(shipped ALL DEPENDS libassent ${runtime})

# assent_install_program(TARGET COMPONENT SECTION): with its manual page and its bash completion, both generated from
# the program's own description of its options.
function(assent_install_program target component section)
  get_target_property(name ${target} OUTPUT_NAME)
  if(NOT name)
    set(name ${target})
  endif()
  set(page ${PROJECT_BINARY_DIR}/shipped/${name}.${section})
  set(completion ${PROJECT_BINARY_DIR}/shipped/${name})
  add_custom_command(OUTPUT ${page}.gz ${completion} DEPENDS ${target} VERBATIM
    COMMAND ${target} --man-page > ${page}
    COMMAND gzip -9nf ${page}
    COMMAND ${target} --bash-completion > ${completion})
  add_custom_target(${target}_manual ALL DEPENDS ${page}.gz ${completion})
  add_dependencies(shipped ${target}_manual)
  set_property(TARGET ${target} APPEND PROPERTY INSTALL_RPATH $ORIGIN/../lib/${component})
  install(TARGETS ${target} RUNTIME COMPONENT ${component})
  install(FILES ${runtime} DESTINATION lib/${component} COMPONENT ${component})
  install(FILES ${PROJECT_BINARY_DIR}/shipped/gcc-runtime.txt DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${component}
          COMPONENT ${component})
  install(FILES ${page}.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section} COMPONENT ${component})
  install(FILES ${completion} DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions COMPONENT ${component})
endfunction()

# assent_install_server(PROGRAM COMPONENT DATA): its unit, its config, and its package's maintainer scripts.
function(assent_install_server program component data)
  install(CODE "set(program ${program})\ninclude(\"${PROJECT_SOURCE_DIR}/cmake/InstallService.cmake\")"
          COMPONENT ${component})
  set(scripts)
  foreach(script IN ITEMS postinst prerm postrm)
    configure_file(deploy/debian/${script}.in debian/${component}/${script} @ONLY)
    list(APPEND scripts ${PROJECT_BINARY_DIR}/debian/${component}/${script})
  endforeach()
  file(CONFIGURE OUTPUT debian/${component}/conffiles CONTENT "/etc/assent/${program}.toml\n")
  string(TOUPPER ${component} key)
  set(CPACK_DEBIAN_${key}_PACKAGE_CONTROL_EXTRA ${scripts} ${PROJECT_BINARY_DIR}/debian/${component}/conffiles
      PARENT_SCOPE)
endfunction()

assent_install_program(assentd assent-server 8)
assent_install_program(assent_agent assent-agent 8)
assent_install_program(assentctl assentctl 1)
assent_install_server(assentd assent-server /var/lib/assent/assentd)
assent_install_server(assent-agent assent-agent /var/lib/assent-agent)
foreach(component IN ITEMS assent-server assent-agent assentctl libassent-dev)
  install(FILES LICENSE DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${component} RENAME copyright COMPONENT ${component})
endforeach()

set(CPACK_PACKAGE_VENDOR Assent)
set(CPACK_PACKAGE_CONTACT "The developers of Assent <assent@localhost>")
set(CPACK_COMPONENTS_ALL assent-server assent-agent assentctl libassent-dev)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_COMPONENT_ASSENT-SERVER_DESCRIPTION "Distributed transaction coordinator
 The coordinator of Assent, which commits transactions atomically across PostgreSQL, MariaDB and MySQL.")
set(CPACK_COMPONENT_ASSENT-AGENT_DESCRIPTION "Agent of the transaction coordinator Assent
 Runs next to a database and prepares, commits and rolls back its transaction branches.")
set(CPACK_COMPONENT_ASSENTCTL_DESCRIPTION "Administration tool of the transaction coordinator Assent
 Inspects and resolves transactions, and manages members, backups and certificates.")
set(CPACK_COMPONENT_LIBASSENT-DEV_DESCRIPTION "C++ client library of the transaction coordinator Assent
 Headers, a static library, and files for CMake and pkg-config.")
foreach(component IN LISTS CPACK_COMPONENTS_ALL)
  string(TOUPPER ${component} key)
  set(CPACK_DEBIAN_${key}_PACKAGE_NAME ${component})
endforeach()
set(CPACK_DEBIAN_ASSENT-SERVER_PACKAGE_SECTION database)
set(CPACK_DEBIAN_ASSENT-AGENT_PACKAGE_SECTION database)
set(CPACK_DEBIAN_ASSENTCTL_PACKAGE_SECTION database)
set(CPACK_DEBIAN_LIBASSENT-DEV_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_ASSENT-SERVER_PACKAGE_DEPENDS adduser)
set(CPACK_DEBIAN_ASSENT-AGENT_PACKAGE_DEPENDS adduser)
set(CPACK_DEBIAN_ASSENT-SERVER_PACKAGE_RECOMMENDS assentctl)
set(CPACK_DEBIAN_LIBASSENT-DEV_PACKAGE_SUGGESTS "libpqxx-dev, libmysqlcppconn-dev")
# The archive depends on the headers of exactly these versions. gRPC's CMake files also require its compiler plugins.
string(REGEX MATCH "^[0-9]+\\.[0-9]+" grpc_series ${gRPC_VERSION})
string(REGEX MATCH "^[0-9]+\\.[0-9]+" protobuf_series ${Protobuf_VERSION})
set(CPACK_DEBIAN_LIBASSENT-DEV_PACKAGE_DEPENDS
    "libgrpc++-dev (>= ${grpc_series}), libgrpc++-dev (<< ${grpc_series}.99), libprotobuf-dev (>= ${protobuf_series}), libprotobuf-dev (<< ${protobuf_series}.99), libssl-dev, protobuf-compiler-grpc")
include(CPack)
