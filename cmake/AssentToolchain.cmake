# Assent needs the C++ library of GCC 16, which may be newer than the system's. clang uses that of the g++ in PATH.
# Sets ASSENT_GCC_VERSION, and ASSENT_GCC_RUNTIME to the paths of its shared libraries.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  set(gcc ${CMAKE_CXX_COMPILER})
else()
  find_program(gcc g++ REQUIRED NO_CACHE)
endif()

function(ask_gcc result option)
  execute_process(COMMAND ${gcc} ${option} OUTPUT_VARIABLE ${result} OUTPUT_STRIP_TRAILING_WHITESPACE
                  COMMAND_ERROR_IS_FATAL ANY)
  return(PROPAGATE ${result})
endfunction()

ask_gcc(ASSENT_GCC_VERSION -dumpfullversion)
if(ASSENT_GCC_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Assent needs GCC 16, but ${gcc} is ${ASSENT_GCC_VERSION}. "
                      "Run `export PATH=$(tools/toolchain)`, and configure again with --fresh.")
endif()

if(NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  ask_gcc(libgcc -print-libgcc-file-name)
  file(REAL_PATH ${libgcc} libgcc)
  cmake_path(GET libgcc PARENT_PATH directory)
  string(APPEND CMAKE_CXX_FLAGS " --gcc-install-dir=${directory}")
endif()

set(ASSENT_GCC_RUNTIME)
foreach(name IN ITEMS libstdc++.so.6 libgcc_s.so.1)
  ask_gcc(library -print-file-name=${name})
  list(APPEND ASSENT_GCC_RUNTIME ${library})
  file(REAL_PATH ${library} library)
  cmake_path(GET library PARENT_PATH directory)
  list(APPEND CMAKE_BUILD_RPATH ${directory})
endforeach()
