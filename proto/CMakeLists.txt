# proto: all network and on-disk formats. Generated code is compiled without sanitizers and without our warnings.
function(proto_library name)
  list(TRANSFORM ARGN REPLACE "(.+)" "${CMAKE_CURRENT_SOURCE_DIR}/\\1.proto" OUTPUT_VARIABLE files)
  add_library(assent_${name} STATIC ${files})
  add_library(assent::${name} ALIAS assent_${name})
  target_link_libraries(assent_${name} PUBLIC gRPC::grpc++ protobuf::libprotobuf)
  target_include_directories(assent_${name} SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
  target_compile_options(assent_${name} PRIVATE -fno-sanitize=all -w)
  protobuf_generate(TARGET assent_${name} LANGUAGE cpp IMPORT_DIRS ${CMAKE_CURRENT_SOURCE_DIR})
  protobuf_generate(TARGET assent_${name} LANGUAGE grpc IMPORT_DIRS ${CMAKE_CURRENT_SOURCE_DIR}
                    GENERATE_EXTENSIONS .grpc.pb.h .grpc.pb.cc
                    PLUGIN "protoc-gen-grpc=${ASSENT_GRPC_CPP_PLUGIN}")
endfunction()

set(protos common history inspection operator_act outbox status_details transaction_service branch_service batch_service agent_link admin_service lock_service log_records voter_service)
list(TRANSFORM protos PREPEND assent/v1/)
proto_library(proto ${protos})
proto_library(direct_proto assent/v1/direct)  # For base/direct.
proto_library(etcd_proto etcd/rpc)  # etcd's API, for txlog/etcd.
