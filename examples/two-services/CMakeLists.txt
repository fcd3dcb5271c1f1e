# Two services that share one transaction. shop.proto defines their API.
add_library(example_shop_proto STATIC ${CMAKE_CURRENT_SOURCE_DIR}/shop.proto)
target_link_libraries(example_shop_proto PUBLIC gRPC::grpc++ protobuf::libprotobuf)
target_include_directories(example_shop_proto SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
target_compile_options(example_shop_proto PRIVATE -fno-sanitize=all -w)
protobuf_generate(TARGET example_shop_proto LANGUAGE cpp IMPORT_DIRS ${CMAKE_CURRENT_SOURCE_DIR})
protobuf_generate(TARGET example_shop_proto LANGUAGE grpc IMPORT_DIRS ${CMAKE_CURRENT_SOURCE_DIR}
                  GENERATE_EXTENSIONS .grpc.pb.h .grpc.pb.cc
                  PLUGIN "protoc-gen-grpc=${ASSENT_GRPC_CPP_PLUGIN}")

foreach(service IN ITEMS order_service stock_service)
  add_executable(${service} ${service}.cc)
  target_link_libraries(${service} PRIVATE assent::client example_shop_proto assent::warnings)
endforeach()
target_link_libraries(order_service PRIVATE assent::pqxx)
