# assent_test(NAME <name> LABEL unit|db|chaos|... [unsanitized|memory] SOURCES ... LIBS ... [PROGRAMS ...]
#             [TIMEOUT seconds] [COST seconds] [ARGS ...] [ONE_THREAD] [OF_FILES])
#
# One GoogleTest binary, one ctest entry. PROGRAMS are the targets that it runs, built with it. tests/run sets GTEST_OUTPUT and counts the single tests
# from the XML, so that a binary that dies is counted as a failure and not as silence. Of tests that run side by side
# those of the greatest COST begin: give one to what takes a minute or more.
#
# A test with ONE_THREAD has nothing to show to ThreadSanitizer, and is left out there. One OF_FILES reads files of the
# repository and runs nothing of the product, so all sanitizers do without it.
#
# A whole tests/run runs unit and db under sanitizers. Without them it runs those that have a second label, too:
#   unsanitized  all of it: it draws more seeds there, or sanitizers leave it out (OF_FILES implies this)
#   memory       the tests with "Memory" in their names: sanitizers hide how much a process uses
include(${CMAKE_CURRENT_LIST_DIR}/AssentTargets.cmake)

add_library(assent_test_paths STATIC ${PROJECT_SOURCE_DIR}/tests/support/paths.cc)
target_include_directories(assent_test_paths PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_definitions(assent_test_paths PRIVATE
  ASSENT_SOURCE_DIR="${PROJECT_SOURCE_DIR}" ASSENT_BIN_DIR="${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")

add_library(assent_test_leaks OBJECT ${PROJECT_SOURCE_DIR}/tests/support/leaks.cc)
target_link_libraries(assent_test_leaks PRIVATE GTest::gtest assent::warnings)

# Sanitizers look for faults of memory and threads, which a few stories meet, and cost twenty times.
set(ASSENT_SEEDS_DIVISOR 1)
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize")
  set(ASSENT_SEEDS_DIVISOR 10)
endif()

function(assent_test)
  cmake_parse_arguments(T "ONE_THREAD;OF_FILES" "NAME;TIMEOUT;COST" "LABEL;SOURCES;LIBS;PROGRAMS;ARGS" ${ARGN})
  if(T_OF_FILES)
    list(APPEND T_LABEL unsanitized)
  endif()
  add_executable(${T_NAME} ${T_SOURCES} $<TARGET_OBJECTS:assent_test_leaks>)
  # CMake can't tell the language when all of its sources are another test's objects.
  set_target_properties(${T_NAME} PROPERTIES LINKER_LANGUAGE CXX ASSENT_IS_TEST TRUE)
  target_include_directories(${T_NAME} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${T_NAME} PRIVATE ${T_LIBS} assent_test_paths GTest::gmock
                        GTest::gtest_main assent::warnings)
  # Any other test would never be run with all of its seeds, so it does not compile.
  if(unsanitized IN_LIST T_LABEL)
    target_compile_definitions(${T_NAME} PRIVATE ASSENT_SEEDS_DIVISOR=${ASSENT_SEEDS_DIVISOR})
  endif()
  if((T_ONE_THREAD AND CMAKE_CXX_FLAGS MATCHES "-fsanitize=thread") OR (T_OF_FILES AND CMAKE_CXX_FLAGS MATCHES "-fsanitize"))
    return()
  endif()
  add_test(NAME ${T_NAME} COMMAND ${T_NAME} ${T_ARGS})
  # For what hangs. A slow machine must not make a test fail that goes on.
  if(NOT T_TIMEOUT)
    set(T_TIMEOUT 900)
  endif()
  if(NOT T_COST)
    set(T_COST 0)
  endif()
  set_tests_properties(${T_NAME} PROPERTIES LABELS "${T_LABEL}" TIMEOUT ${T_TIMEOUT} COST ${T_COST})
  # Those of one label, for builds that run no others.
  foreach(label IN LISTS T_LABEL)
    if(NOT TARGET tests_${label})
      add_custom_target(tests_${label})
    endif()
    add_dependencies(tests_${label} ${T_NAME})
  endforeach()
  if(T_PROGRAMS)
    add_dependencies(${T_NAME} ${T_PROGRAMS})
  endif()
endfunction()

# assent_add_programs_target(): the target `programs` builds every executable that is no test.
function(assent_add_programs_target)
  add_custom_target(programs)
  assent_compiled_targets(targets)
  foreach(target IN LISTS targets)
    get_property(type TARGET ${target} PROPERTY TYPE)
    get_property(is_test TARGET ${target} PROPERTY ASSENT_IS_TEST)
    if(type STREQUAL EXECUTABLE AND NOT is_test)
      add_dependencies(programs ${target})
    endif()
  endforeach()
endfunction()

# assent_chaos_test(NAME <name> SOURCES ... LIBS ... [PROGRAMS ...] [TIMEOUT seconds]): the same tests twice, <name>
# with the label chaos, and <name>_tls with chaos_tls and mutual TLS at every port: they ask
# tests/support/doors_under_test.h.
function(assent_chaos_test)
  cmake_parse_arguments(T "" "NAME;TIMEOUT" "SOURCES;LIBS;PROGRAMS" ${ARGN})
  assent_test(NAME ${T_NAME} LABEL chaos TIMEOUT ${T_TIMEOUT}
    SOURCES ${T_SOURCES} LIBS ${T_LIBS} assent::plain_doors PROGRAMS ${T_PROGRAMS})
  assent_test(NAME ${T_NAME}_tls LABEL chaos_tls TIMEOUT ${T_TIMEOUT}
    SOURCES $<TARGET_OBJECTS:${T_NAME}> LIBS ${T_LIBS} assent::tls_doors PROGRAMS ${T_PROGRAMS})
endfunction()

# assent_fuzz(NAME <room>_fuzz SOURCES ... LIBS ...): a libFuzzer binary, only in the fuzz preset,
# which instruments everything for it. tests/run runs each build/fuzz/bin/*_fuzz for some seconds.
function(assent_fuzz)
  if(NOT ASSENT_FUZZ)
    return()
  endif()
  cmake_parse_arguments(T "" "NAME" "SOURCES;LIBS" ${ARGN})
  add_executable(${T_NAME} ${T_SOURCES})
  target_include_directories(${T_NAME} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${T_NAME} PRIVATE ${T_LIBS} assent::warnings)
  target_link_options(${T_NAME} PRIVATE -fsanitize=fuzzer)
endfunction()
