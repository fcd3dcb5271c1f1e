# assent_test(NAME <name> LABEL unit|db|chaos|... [default] [unsanitized|memory] SOURCES ... LIBS ... [PROGRAMS ...]
#             [COST seconds] [ARGS ...] [SAMPLE Suite.Test...] [ONE_THREAD] [OF_FILES] [NOT_DEFAULT])
#
# One GoogleTest program and its ctest entry. PROGRAMS are the targets that it runs; they are built with it. ctest starts
# the entries with the greatest COST first: give one to a program that takes half a minute or more.
#
# The label `default` puts a program into the default tier of tests/run. `unit` implies it, unless NOT_DEFAULT is given.
# A program with tests named Perf... gets a second entry, <name>.perf with the label `perf`, which runs only those.
# SAMPLE adds the entry <name>.sample with the label `sample`: the tests that CI runs of a program that is too slow as a whole.
#
# A test with ONE_THREAD can't have data races, and is omitted under ThreadSanitizer and in `asan-quick`. A test with
# OF_FILES reads repository files and runs no product code, so all sanitizer builds omit it.
#
# `tests/run all` runs unit and db under sanitizers. Without them it runs those that have a second label, too:
#   unsanitized  all tests: they run more seeds there, or sanitizer builds omit them (OF_FILES implies this)
#   memory       the tests with "Memory" in their names: sanitizers hide how much a process uses

add_library(assent_test_paths STATIC ${PROJECT_SOURCE_DIR}/tests/support/paths.cc)
target_include_directories(assent_test_paths PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_definitions(assent_test_paths PRIVATE
  ASSENT_SOURCE_DIR="${PROJECT_SOURCE_DIR}" ASSENT_BIN_DIR="${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")

# Environments end in reverse order, so the stacks are registered after the wait for gRPC's threads.
add_library(assent_test_main OBJECT ${PROJECT_SOURCE_DIR}/tests/support/leak_roots.cc
  ${PROJECT_SOURCE_DIR}/tests/support/leaks.cc ${PROJECT_SOURCE_DIR}/tests/support/test_main.cc)
target_include_directories(assent_test_main PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(assent_test_main PRIVATE GTest::gmock assent::warnings)

# Sanitizers find memory and threading errors, which a few seeds reach, and run twenty times slower.
set(ASSENT_SEEDS_DIVISOR 1)
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize")
  set(ASSENT_SEEDS_DIVISOR 10)
endif()

# Seconds for a whole program. It only detects a hang, so it is the same for all and far above the slowest.
set(ASSENT_TEST_TIMEOUT 1800)

# Sets VARIABLE to whether the program NAME, or an object library among LIBS, defines a test named Perf...
function(has_perf_tests name libs variable)
  set(${variable} FALSE PARENT_SCOPE)
  foreach(target IN LISTS name libs)
    if(NOT TARGET ${target})
      continue()
    endif()
    get_property(directory TARGET ${target} PROPERTY SOURCE_DIR)
    get_property(sources TARGET ${target} PROPERTY SOURCES)
    list(FILTER sources INCLUDE REGEX "_test\\.cc$")
    foreach(source IN LISTS sources)
      file(READ ${directory}/${source} text)
      if(text MATCHES "\n(TYPED_)?TEST(_F|_P)?\\([A-Za-z0-9]+,[ \n]+Perf")
        set(${variable} TRUE PARENT_SCOPE)
      endif()
    endforeach()
  endforeach()
endfunction()

function(assent_test)
  cmake_parse_arguments(T "ONE_THREAD;OF_FILES;NOT_DEFAULT" "NAME;COST" "LABEL;SOURCES;LIBS;PROGRAMS;ARGS;SAMPLE" ${ARGN})
  if(T_OF_FILES)
    list(APPEND T_LABEL unsanitized)
  endif()
  if(unit IN_LIST T_LABEL AND NOT T_NOT_DEFAULT)
    list(APPEND T_LABEL default)
  endif()
  if(default IN_LIST T_LABEL AND NOT T_ONE_THREAD AND NOT T_NAME MATCHES "^chaos_")
    list(APPEND T_LABEL asan_quick)
  endif()
  add_executable(${T_NAME} ${T_SOURCES} $<TARGET_OBJECTS:assent_test_main>)
  # CMake can't determine the language when all of its sources are another test's objects.
  set_target_properties(${T_NAME} PROPERTIES LINKER_LANGUAGE CXX)
  target_include_directories(${T_NAME} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${T_NAME} PRIVATE ${T_LIBS} assent_test_paths GTest::gmock
                        GTest::gtest assent::warnings)
  # Any other test would never be run with all of its seeds, so it does not compile.
  if(unsanitized IN_LIST T_LABEL)
    target_compile_definitions(${T_NAME} PRIVATE ASSENT_SEEDS_DIVISOR=${ASSENT_SEEDS_DIVISOR})
  endif()
  if((T_ONE_THREAD AND CMAKE_CXX_FLAGS MATCHES "-fsanitize=thread") OR (T_OF_FILES AND CMAKE_CXX_FLAGS MATCHES "-fsanitize"))
    return()
  endif()
  add_test(NAME ${T_NAME} COMMAND ${T_NAME} ${T_ARGS})
  if(NOT T_COST)
    set(T_COST 0)
  endif()
  set_tests_properties(${T_NAME} PROPERTIES LABELS "${T_LABEL}" TIMEOUT ${ASSENT_TEST_TIMEOUT} COST ${T_COST})
  has_perf_tests(${T_NAME} "${T_LIBS}" has_perf)
  if(has_perf)
    add_test(NAME ${T_NAME}.perf COMMAND ${T_NAME} --gtest_filter=*.Perf*)
    set_tests_properties(${T_NAME}.perf PROPERTIES LABELS perf TIMEOUT ${ASSENT_TEST_TIMEOUT} RUN_SERIAL TRUE)
    list(APPEND T_LABEL perf)
  endif()
  if(T_SAMPLE)
    list(JOIN T_SAMPLE : filter)
    add_test(NAME ${T_NAME}.sample COMMAND ${T_NAME} --gtest_filter=${filter})
    set_tests_properties(${T_NAME}.sample PROPERTIES LABELS sample TIMEOUT ${ASSENT_TEST_TIMEOUT} COST ${T_COST})
    list(APPEND T_LABEL sample)
  endif()
  # A target for the tests of one label, for builds that run no others.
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

# assent_chaos_test(NAME <name> SOURCES ... LIBS ... [PROGRAMS ...] [COST seconds] [SAMPLE ...]): the same tests twice,
# <name> with the label chaos, and <name>_tls with chaos_tls and mutual TLS at every port: they get the mode from
# tests/support/cluster/doors_under_test.h.
function(assent_chaos_test)
  cmake_parse_arguments(T "" "NAME;COST" "SOURCES;LIBS;PROGRAMS;SAMPLE" ${ARGN})
  assent_test(NAME ${T_NAME} LABEL chaos COST ${T_COST} SAMPLE ${T_SAMPLE}
    SOURCES ${T_SOURCES} LIBS ${T_LIBS} assent::plain_doors PROGRAMS ${T_PROGRAMS})
  assent_test(NAME ${T_NAME}_tls LABEL chaos_tls COST ${T_COST}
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
