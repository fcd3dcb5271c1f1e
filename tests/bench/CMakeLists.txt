# tests/bench: the cost of a transaction compared with hand-written XA. tests/bench/transfer runs it.
if(NOT TARGET assent::client)
  return()
endif()

add_library(assent_bench_histogram STATIC measurement/histogram.cc)
target_include_directories(assent_bench_histogram PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(assent_bench_histogram PRIVATE assent::warnings)

add_library(assent_bench_lib STATIC
  measurement/processor_time.cc
  network/distance.cc network/bare_wire.cc network/relay.cc
  transfer-src/runner.cc transfer-src/counts.cc transfer-src/crew.cc transfer-src/house.cc
  transfer-src/onlookers.cc transfer-src/plot.cc transfer-src/bare_loop.cc transfer-src/recovery.cc
  transfer-src/report.cc transfer-src/transfer.cc
  workers/agent_held_worker.cc workers/isolation_workers.cc workers/app_held_worker.cc
  workers/one_writer.cc workers/bare_log.cc workers/checked_worker.cc workers/raw_worker.cc
  workers/ledger_session.cc workers/service_workers.cc workers/sessions.cc workers/worker.cc)
target_include_directories(assent_bench_lib PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(assent_bench_lib
  PUBLIC assent_bench_histogram assent::client assent::test_support
  PRIVATE assent::adapters assent::proto assent::test_scrape assent_test_paths PkgConfig::LIBPQ PkgConfig::HTTPLIB mysqlcppconn nlohmann_json::nlohmann_json Threads::Threads assent::warnings)

add_executable(assent_bench transfer-src/bench_main.cc)
set_target_properties(assent_bench PROPERTIES OUTPUT_NAME assent-bench)
target_link_libraries(assent_bench PRIVATE assent_bench_lib assent::options assent::warnings)
add_dependencies(assent_bench assentd assent_agent assentctl)

add_executable(assent_distance network/distance_main.cc network/distance.cc network/relay.cc)
set_target_properties(assent_distance PROPERTIES OUTPUT_NAME assent-distance)
target_link_libraries(assent_distance PRIVATE assent::test_support assent::warnings)

# The cost of calls and links, without databases.
add_library(assent_test_wire_agent STATIC network/wire_agent.cc)
add_library(assent::test_wire_agent ALIAS assent_test_wire_agent)
target_include_directories(assent_test_wire_agent PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(assent_test_wire_agent
  PUBLIC assent_bench_histogram assent::agent_server PRIVATE assent::warnings)
add_executable(assent_wire_bench network/stored_keys.cc network/wire.cc network/wire_main.cc)
set_target_properties(assent_wire_bench PROPERTIES OUTPUT_NAME assent-wire-bench)
target_link_libraries(assent_wire_bench
  PRIVATE assent_bench_lib assent::test_wire_agent assent::coordinator_server assent::options assent::warnings)
add_dependencies(assent_wire_bench assentd)

# The speed of the replicated log, compared with the disk and etcd. tests/bench/log runs it.
add_library(assent_bench_proto STATIC log_bench.proto)
target_link_libraries(assent_bench_proto PUBLIC gRPC::grpc++ protobuf::libprotobuf)
target_include_directories(assent_bench_proto SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
target_compile_options(assent_bench_proto PRIVATE -fno-sanitize=all -w)
protobuf_generate(TARGET assent_bench_proto LANGUAGE cpp IMPORT_DIRS ${CMAKE_CURRENT_SOURCE_DIR})
protobuf_generate(TARGET assent_bench_proto LANGUAGE grpc IMPORT_DIRS ${CMAKE_CURRENT_SOURCE_DIR}
                  GENERATE_EXTENSIONS .grpc.pb.h .grpc.pb.cc
                  PLUGIN "protoc-gen-grpc=${ASSENT_GRPC_CPP_PLUGIN}")
add_library(assent_log_bench_lib STATIC
  log-src/disk_load.cc log-src/kv_load.cc log-src/log_driver.cc log-src/log_group.cc
  log-src/log_node.cc log-src/log_report.cc log-src/log_soak.cc log-src/soak_judge.cc)
target_include_directories(assent_log_bench_lib PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(assent_log_bench_lib
  PUBLIC assent_bench_histogram assent::txlog_replicated assent::txlog_etcd assent::test_support
  PRIVATE assent_bench_proto assent::etcd_proto nlohmann_json::nlohmann_json assent::warnings)
add_executable(assent_log_bench log-src/log_main.cc)
set_target_properties(assent_log_bench PROPERTIES OUTPUT_NAME assent-log-bench)
target_link_libraries(assent_log_bench PRIVATE assent_log_bench_lib assent::options assent::warnings)

assent_test(NAME bench_report_test LABEL unit NOT_DEFAULT
  LIBS assent_bench_lib nlohmann_json::nlohmann_json
  SOURCES workers/bare_log_test.cc
          measurement/histogram_test.cc measurement/paired_ratio_test.cc
          transfer-src/plot_test.cc transfer-src/report_test.cc)
assent_test(NAME bench_transfer_test LABEL db
  LIBS assent_bench_lib
  SOURCES transfer-src/transfer_test.cc
  PROGRAMS assentd assent_agent assentctl)
assent_test(NAME bench_distance_test LABEL unit NOT_DEFAULT
  LIBS assent_bench_lib
  SOURCES network/distance_test.cc)
assent_test(NAME log_bench_test LABEL unit NOT_DEFAULT
  LIBS assent_log_bench_lib nlohmann_json::nlohmann_json
  SOURCES log-src/log_bench_test.cc log-src/log_report_test.cc log-src/soak_judge_test.cc
  PROGRAMS assent_log_bench)

# The baseline and the receiver of tests/bench/outbox.
add_executable(assent_outbox_loop outbox-src/outbox_loop.cc)
set_target_properties(assent_outbox_loop PROPERTIES OUTPUT_NAME assent-outbox-loop)
target_link_libraries(assent_outbox_loop PRIVATE assent::adapters assent::outbox_destinations PkgConfig::HTTPLIB assent::warnings)
