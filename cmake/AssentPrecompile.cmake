# assent_precompile_headers(): makes clang parse third-party and protoc-generated headers once instead of for each unit.
# It loads only the declarations that a unit uses from a precompiled header, so a few large ones serve all targets.
#
# A missing #include goes unnoticed here; the presets `clang` and `release` find it.
include(${CMAKE_CURRENT_LIST_DIR}/AssentTargets.cmake)

# A precompiled header holds the paths of its files. With those of this clone, as CMake's own PRECOMPILE_HEADERS would
# write them, clones could not share ccache entries. Ninja, ccache and clang all run in the build directory.
set(ASSENT_ANY_BUILD_DIR /proc/self/cwd)

set(ASSENT_HEADERS_OF_ALL
  algorithm array atomic charconv chrono condition_variable deque filesystem fstream functional future map memory
  mutex optional random set span sstream string thread unordered_map unordered_set variant vector nlohmann/json.hpp)
set(ASSENT_HEADERS_OF_TESTS regex gmock/gmock.h gtest/gtest.h ${ASSENT_ANY_BUILD_DIR}/precompiled/uses.h)
# These define objects, so that a unit which has them must link gRPC.
set(ASSENT_HEADERS_OF_GRPC
  grpcpp/grpcpp.h grpcpp/generic/async_generic_service.h grpcpp/impl/codegen/proto_utils.h
  grpcpp/support/client_callback.h grpcpp/support/server_callback.h grpcpp/impl/codegen/server_callback_handlers.h
  grpcpp/support/method_handler.h google/protobuf/extension_set.h google/protobuf/generated_message_reflection.h
  google/protobuf/map_field_inl.h google/protobuf/message.h google/protobuf/unknown_field_set.h)
foreach(service IN ITEMS admin branch lock transaction)
  list(APPEND ASSENT_HEADERS_OF_GRPC ${ASSENT_ANY_BUILD_DIR}/proto/assent/v1/${service}_service.grpc.pb.h)
endforeach()

function(add_precompiled_header name file headers flags)
  separate_arguments(common NATIVE_COMMAND "${CMAKE_CXX_FLAGS}")
  set(generated)
  if(name MATCHES _grpc$)
    # Under their other path, Ninja does not know that they are generated.
    get_property(generated TARGET assent_proto PROPERTY SOURCES)
    list(FILTER generated INCLUDE REGEX "\\.pb\\.h$")
  endif()
  list(TRANSFORM headers PREPEND "-include;")
  add_custom_command(OUTPUT ${PROJECT_BINARY_DIR}/${file} DEPFILE ${PROJECT_BINARY_DIR}/${file}.d
    DEPENDS ${generated} VERBATIM
    COMMAND ${CMAKE_CXX_COMPILER_LAUNCHER} ${CMAKE_CXX_COMPILER} ${common} ${flags} -std=c++${CMAKE_CXX_STANDARD}
            -fpch-instantiate-templates -Xclang -fno-pch-timestamp -w -isystem ${ASSENT_ANY_BUILD_DIR}/proto
            ${headers} -MD -MF ${file}.d -o ${file} -c -x c++-header /usr/include/stdc-predef.h)
  add_custom_target(${name} DEPENDS ${PROJECT_BINARY_DIR}/${file})
endfunction()

function(assent_precompile_headers)
  configure_file(${PROJECT_SOURCE_DIR}/tests/support/precompiled_uses.h ${PROJECT_BINARY_DIR}/precompiled/uses.h COPYONLY)
  assent_compiled_targets(targets)
  foreach(target IN LISTS targets)
    get_property(options TARGET ${target} PROPERTY COMPILE_OPTIONS)
    get_property(movable TARGET ${target} PROPERTY POSITION_INDEPENDENT_CODE)
    if(movable OR -fno-sanitize=all IN_LIST options)
      continue()  # clang rejects a header that was compiled with other flags than the unit.
    endif()
    set(name precompiled)
    set(headers ${ASSENT_HEADERS_OF_ALL})
    set(flags -pthread)
    get_property(directory TARGET ${target} PROPERTY SOURCE_DIR)
    string(FIND ${directory}/ ${PROJECT_SOURCE_DIR}/tests/ at)
    if(at EQUAL 0 AND (NOT ASSENT_TEST_FLAGS OR ASSENT_TEST_FLAGS IN_LIST options))
      string(APPEND name _tests)
      list(APPEND headers ${ASSENT_HEADERS_OF_TESTS})
      list(APPEND flags ${ASSENT_TEST_FLAGS} -DGTEST_HAS_PTHREAD=1)  # As defined by its CMake target.
    elseif(-O0 IN_LIST options)
      string(APPEND name _unoptimized)
      list(APPEND flags -O0)
    endif()
    links_grpc(${target} with_grpc)
    if(with_grpc)
      string(APPEND name _grpc)
      list(APPEND headers ${ASSENT_HEADERS_OF_GRPC})
    endif()
    set(file precompiled/${name}.pch)
    if(NOT TARGET ${name})
      add_precompiled_header(${name} ${file} "${headers}" "${flags}")
    endif()
    add_dependencies(${target} ${name})
    target_compile_options(${target} PRIVATE -pthread "SHELL:-include-pch ${PROJECT_BINARY_DIR}/${file}"
                           "SHELL:-include ${PROJECT_SOURCE_DIR}/cmake/after_precompiled.h")
    get_property(sources TARGET ${target} PROPERTY SOURCES)
    list(FILTER sources INCLUDE REGEX "\\.cc$")
    foreach(source IN LISTS sources)
      get_filename_component(source ${source} ABSOLUTE BASE_DIR ${directory})
      set_property(SOURCE ${source} TARGET_DIRECTORY ${target} APPEND PROPERTY OBJECT_DEPENDS ${PROJECT_BINARY_DIR}/${file})
    endforeach()
  endforeach()
endfunction()
