# libassent as installed, and as other projects get it with FetchContent or add_subdirectory: one
# archive with all of Assent's code that it needs, and headers that include nothing else from this
# tree.
find_package(Threads REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(Protobuf CONFIG QUIET)  # Only its own config declares that protobuf 22 and later need Abseil.
if(NOT Protobuf_FOUND)
  find_package(Protobuf REQUIRED)
endif()
find_package(gRPC CONFIG REQUIRED)
find_package(absl REQUIRED)

set(headers
  base/check.h base/status.h
  client/app_branch.h client/app_session.h client/assent.h client/branch.h client/context.h client/lock.h client/message.h
  client/options.h client/outcome.h client/transaction.h client/value.h
  client/join.h client/mysqlcppconn.h client/pqxx.h client/scope.h client/session_guard.h client/call.h client/served_call.h
  client/drivers/mysql_calls.h client/drivers/mysql_guard.h client/drivers/mysql_wrappers.h client/drivers/pqxx_guard.h)
# The parts of other modules that the client needs.
set(sources
  base/base32.cc base/check.cc base/ids.cc base/random.cc base/read_file.cc base/saved_text.cc base/status.cc
  base/visible.cc
  base/direct/calls.cc base/direct/connection.cc base/direct/dial.cc base/direct/frame.cc base/direct/route.cc
  base/net/address.cc base/socket/plain_stream.cc base/socket/sockets.cc base/socket/tls_stream.cc
  base/tls/context.cc base/tls/file_changes.cc base/tls/files.cc
  base/rpc/connect_hint.cc base/rpc/credentials.cc base/rpc/dial.cc base/rpc/error_details.cc
  base/rpc/proxy.cc base/rpc/status.cc)

list(TRANSFORM client_sources PREPEND client/)
list(APPEND sources ${client_sources})
list(TRANSFORM sources PREPEND ${PROJECT_SOURCE_DIR}/)

set(protos common status_details transaction_service branch_service batch_service direct admin_service inspection operator_act outbox)
set(generated common.pb status_details.pb transaction_service.pb transaction_service.grpc.pb
    branch_service.pb branch_service.grpc.pb batch_service.pb batch_service.grpc.pb direct.pb direct.grpc.pb
    admin_service.pb admin_service.grpc.pb inspection.pb operator_act.pb outbox.pb)
# Few builds include this target, so a missing import must fail at configure time.
foreach(proto IN LISTS protos)
  file(STRINGS ${PROJECT_SOURCE_DIR}/proto/assent/v1/${proto}.proto imports REGEX "^import .*assent/v1/")
  string(REGEX MATCHALL "[a-z0-9_]+\\.proto" imports "${imports}")
  list(TRANSFORM imports REPLACE "\\.proto$" "")
  foreach(import IN LISTS imports)
    if(NOT import IN_LIST protos OR NOT "${import}.pb" IN_LIST generated)
      message(FATAL_ERROR "${proto}.proto imports ${import}.proto: add it to `protos` and `generated` above")
    endif()
  endforeach()
endforeach()
list(TRANSFORM protos REPLACE "(.+)" "${PROJECT_SOURCE_DIR}/proto/assent/v1/\\1.proto")
list(TRANSFORM generated REPLACE "(.+)" "${CMAKE_CURRENT_BINARY_DIR}/assent/v1/\\1.cc")
add_custom_command(OUTPUT ${generated} DEPENDS ${protos} VERBATIM
  COMMAND protobuf::protoc --plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin>
          --cpp_out=${CMAKE_CURRENT_BINARY_DIR} --grpc_out=${CMAKE_CURRENT_BINARY_DIR}
          -I ${PROJECT_SOURCE_DIR}/proto ${protos})

# Headers include each other by relative path. Otherwise a user's own client/options.h could shadow
# ours.
set(include_dir ${PROJECT_BINARY_DIR}/include/assent)
foreach(header IN LISTS headers)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${header})
  file(READ ${PROJECT_SOURCE_DIR}/${header} text)
  get_filename_component(directory ${header} DIRECTORY)
  string(REGEX REPLACE "[^/]+" ".." up ${directory})
  string(REGEX REPLACE "#include \"(base|client)/" "#include \"${up}/\\1/" text "${text}")
  file(CONFIGURE OUTPUT ${include_dir}/${header} CONTENT "${text}" @ONLY)
endforeach()

add_library(libassent STATIC ${sources})
if(ASSENT_CLIENT_ONLY)
  include(${PROJECT_SOURCE_DIR}/cmake/AssentJoin.cmake)
  join_sources_of(libassent ${CMAKE_CURRENT_SOURCE_DIR})
endif()
target_sources(libassent PRIVATE ${generated})
set_target_properties(libassent PROPERTIES OUTPUT_NAME assent EXPORT_NAME client
  CXX_STANDARD 23 CXX_EXTENSIONS OFF CXX_SCAN_FOR_MODULES OFF
  POSITION_INDEPENDENT_CODE ON  # It may become part of a shared library.
  EXPORT_COMPILE_COMMANDS ${ASSENT_CLIENT_ONLY})  # In other builds, linters see these sources in their own modules.
target_compile_features(libassent PUBLIC cxx_std_20)  # Existing programs compile the headers as C++20.
target_include_directories(libassent
  PUBLIC $<BUILD_INTERFACE:${include_dir}> $<INSTALL_INTERFACE:include/assent>
  PRIVATE ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(libassent PRIVATE gRPC::grpc++ protobuf::libprotobuf absl::synchronization
                      OpenSSL::SSL Threads::Threads)

if(ASSENT_CLIENT_ONLY)
  add_library(assent::client ALIAS libassent)
  set(assent_driver_scope GLOBAL)
  include(${CMAKE_CURRENT_SOURCE_DIR}/assent-drivers.cmake)
endif()

# A parent project decides which files to install. Builds with stop points are only for tests.
if(NOT PROJECT_IS_TOP_LEVEL OR ASSENT_FAILPOINTS)
  set_target_properties(libassent PROPERTIES EXCLUDE_FROM_ALL ON)
  return()
endif()
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)
set(component COMPONENT libassent-dev)
set(cmake_dir ${CMAKE_INSTALL_LIBDIR}/cmake/assent)
install(TARGETS libassent EXPORT assent ARCHIVE ${component})
install(EXPORT assent NAMESPACE assent:: FILE assent-targets.cmake DESTINATION ${cmake_dir} ${component})
install(DIRECTORY ${include_dir} TYPE INCLUDE ${component} FILES_MATCHING PATTERN *.h)
# The API only grows, so this version satisfies a request for an earlier one, such as 0.1.
write_basic_package_version_file(assent-config-version.cmake COMPATIBILITY SameMajorVersion)
# Both are relocatable.
file(RELATIVE_PATH prefix_from_here /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
configure_file(assent.pc.in assent.pc @ONLY)
install(FILES assent-config.cmake assent-drivers.cmake ${CMAKE_CURRENT_BINARY_DIR}/assent-config-version.cmake
        DESTINATION ${cmake_dir} ${component})
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/assent.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig ${component})
