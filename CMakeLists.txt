# Assent: a distributed transaction coordinator. One target per module; the modules are listed in
# docs/architecture.md. CONTRIBUTING.md explains how to build and test.
cmake_minimum_required(VERSION 4.4)
project(assent VERSION 0.5.0 LANGUAGES CXX)  # After a change, run tools/version --write.

option(ASSENT_CLIENT_ONLY "Build libassent alone, without what only servers and tests need" OFF)
if(ASSENT_CLIENT_ONLY OR NOT PROJECT_IS_TOP_LEVEL)
  # Nothing below this may affect a parent project, which has its own settings and tests.
  set(ASSENT_CLIENT_ONLY ON)
  add_subdirectory(client)
  return()
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

option(ASSENT_FAILPOINTS "Compile in the named stop points and seeded bugs (tests only)" OFF)
option(ASSENT_GRPC "Build the modules that need gRPC; off under ThreadSanitizer" ON)
option(ASSENT_KAFKA "Deliver messages to Kafka; needs librdkafka" ON)
option(ASSENT_RABBITMQ "Deliver messages to RabbitMQ; needs rabbitmq-c" ON)
option(ASSENT_TESTS "Build the tests and examples; needs Connector/C++ 1.1 and both brokers' libraries" ON)
option(ASSENT_JOIN "Compile many sources as one: for builds from nothing" OFF)
option(ASSENT_PRECOMPILE "Read the headers of other projects once for all sources (clang only)" OFF)
option(ASSENT_UNOPTIMIZED_IO "Compile servers, clients and adapters at -O0, for a faster build" OFF)
option(ASSENT_WERROR "Treat compiler warnings as errors; tests/run sets it" OFF)
option(ASSENT_FUZZ "Build the libFuzzer targets (clang only)" OFF)

find_program(ASSENT_CCACHE ccache)
if(ASSENT_CCACHE)
  # With paths relative to this clone, all clones share cached objects. In depend mode ccache does not run the
  # preprocessor; it requires the sloppiness setting for precompiled headers.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=true
      CCACHE_DEPEND=true CCACHE_SLOPPINESS=pch_defines,time_macros ${ASSENT_CCACHE})
endif()
if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS cmake/clang-tunables.txt)
  file(STRINGS cmake/clang-tunables.txt tunables REGEX "^glibc")
  list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER env GLIBC_TUNABLES=${tunables})
endif()

find_program(ASSENT_LLD ld.lld)
if(ASSENT_LLD)
  # Links about a hundred test programs in a fifth of the time that GNU ld needs.
  add_link_options(-fuse-ld=lld)
endif()

# As Debian's g++ does by default: a program loads no library that it does not call.
add_link_options(LINKER:--as-needed)

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
include(AssentToolchain)
include(AssentDependencies)
include(AssentWarnings)
include(AssentTargets)
include(AssentTest)
include(AssentJoin)
include(AssentPrecompile)

enable_testing()

# Modules with some parts that need gRPC check ASSENT_GRPC themselves.
foreach(module IN ITEMS base base/http txlog txlog/raft txlog/etcd/core adapters outbox quorum coordinator/core coordinator/server coordinator/tracing
        participant-agent/core participant-agent/journal participant-agent/server ctl/certs)
  add_subdirectory(${module})
endforeach()
if(ASSENT_GRPC)
  foreach(module IN ITEMS proto link base/health base/rpc base/direct http-api txlog/etcd coordinator/offline client ctl)
    add_subdirectory(${module})
  endforeach()
  if(ASSENT_TESTS)
    add_subdirectory(examples)
  endif()
endif()
if(ASSENT_UNOPTIMIZED_IO)
  assent_leave_io_unoptimized()
endif()
add_subdirectory(tests)
if(ASSENT_GRPC)
  add_subdirectory(examples/demos)  # They start their databases with tests/support.
  include(AssentInstall)
endif()
if(ASSENT_JOIN)
  assent_join_sources()
endif()
if(ASSENT_PRECOMPILE)
  assent_precompile_headers()
endif()
