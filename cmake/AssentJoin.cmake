# assent_join_sources(): compiles the sources of each target as one. Most of a
# compiler's time goes into headers, which are then read once for all of them: a build from nothing
# takes less time. In everyday work it is better left off: there a changed file costs one file.
#
# Two files that define the same name in their anonymous namespaces do not compile as one. Rename it, or
# put one of the files on this list: it is then compiled by itself.
set(ASSENT_APART
  # In an included file g++ lets no class have a member whose type is of an anonymous namespace.
  ctl/certs/x509.cc
  txlog/etcd/etcd_log.cc
  # Names that another file has, too.
  tests/agent/journal_test.cc
  tests/agent/recovery_scan_test.cc
  tests/agent/voter_table_test.cc
  tests/bench/log-src/soak_judge.cc
  tests/coordinator/core/group_voter_test.cc
  tests/coordinator/core/inquiry_test.cc
  tests/coordinator/core/resolution_test.cc
  tests/coordinator/core/restore_test.cc
  tests/coordinator/core/two_phase_test.cc
  tests/ctl/certs/store_test.cc
  tests/examples/own_drivers_test.cc
  tests/testdata/released/af61e5c/programs/bank_transfer.cc
  tests/testdata/released/af61e5c/programs/order_service.cc
  tests/testdata/released/af61e5c/programs/stock_service.cc
  tests/testdata/released/b9a1a7c/programs/app_held.cc
  tests/testdata/released/b9a1a7c/programs/bank_transfer.cc
  tests/testdata/released/b9a1a7c/programs/order_service.cc
  tests/testdata/released/b9a1a7c/programs/stock_service.cc
  tests/testdata/released/f5977cc/programs/app_held.cc
  tests/txlog/etcd/restoring_test.cc
  tests/txlog/replicated/group_fixture.cc
  tests/txlog/replicated/group_of_one_sim_test.cc
  tests/txlog/replicated/group_of_one_test.cc
  tests/txlog/replicated/wire_test.cc)

include(${CMAKE_CURRENT_LIST_DIR}/AssentTargets.cmake)

# CMake's own UNITY_BUILD writes absolute paths, so that ccache would serve no other clone.
function(assent_join_sources)
  assent_compiled_targets(targets)
  foreach(target IN LISTS targets)
    get_target_property(directory ${target} SOURCE_DIR)
    join_sources_of(${target} ${directory})
  endforeach()
endfunction()

# At most this many are one, so that a compiler needs no more than some 2 GB.
set(ASSENT_JOINED_AT_MOST 36)

# Writes the unit NAME that includes FILES, and appends its path to the caller's list `apart`.
function(add_joined_unit name files)
  set(text)
  foreach(file IN LISTS files)
    if(file MATCHES "(^|/)([a-z_]+)\\.pb\\.cc$")
      # protoc gives its static tables the same names in each file.
      foreach(table IN ITEMS schemas file_default_instances file_message_globals _static_init2_)
        string(APPEND text "#undef ${table}\n#define ${table} ${table}_of_${CMAKE_MATCH_2}\n")
      endforeach()
    endif()
    string(APPEND text "#include \"${file}\"\n")
  endforeach()
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/joined/${name}.cc CONTENT "${text}" @ONLY)
  set(apart ${apart} ${PROJECT_BINARY_DIR}/joined/${name}.cc PARENT_SCOPE)
endfunction()

function(join_sources_of target directory)
  get_target_property(sources ${target} SOURCES)
  get_property(made_in DIRECTORY ${directory} PROPERTY BINARY_DIR)
  set(apart) # Those that keep a unit of their own.
  set(together)
  set(generated) # What protoc makes.
  foreach(source IN LISTS sources)
    if(source MATCHES "^\\$<")
      list(APPEND apart ${source})
      continue()
    endif()
    get_filename_component(path ${source} ABSOLUTE BASE_DIR ${directory})
    file(RELATIVE_PATH relative ${PROJECT_SOURCE_DIR} ${path})
    get_source_file_property(defined ${path} DIRECTORY ${directory} COMPILE_DEFINITIONS)
    # libassent keeps one object for each .proto file, since its users may link some of their own.
    if(source MATCHES "\\.pb\\.cc$" AND NOT target STREQUAL libassent)
      # Still the target's, so that protoc makes it before the joined unit is compiled.
      list(APPEND apart ${path})
      set_source_files_properties(${path} DIRECTORY ${directory} PROPERTIES HEADER_FILE_ONLY TRUE)
      file(RELATIVE_PATH relative ${made_in} ${path})
      list(APPEND generated ${relative})
    elseif(defined OR relative IN_LIST ASSENT_APART OR NOT source MATCHES "\\.cc$" OR relative MATCHES "^(\\.\\.|build)/"
           OR source MATCHES "\\.pb\\.cc$")
      list(APPEND apart ${path})
    else()
      list(APPEND together ${relative})
    endif()
  endforeach()
  if(generated)
    add_joined_unit(${target}_generated "${generated}")
  endif()
  list(LENGTH together count)
  if(count EQUAL 1)
    list(APPEND apart ${PROJECT_SOURCE_DIR}/${together})
  elseif(count GREATER 1)
    # As even as can be.
    math(EXPR units "(${count} + ${ASSENT_JOINED_AT_MOST} - 1) / ${ASSENT_JOINED_AT_MOST}")
    math(EXPR size "(${count} + ${units} - 1) / ${units}")
    math(EXPR last "${units} - 1")
    foreach(number RANGE ${last})
      math(EXPR first "${number} * ${size}")
      list(SUBLIST together ${first} ${size} unit)
      add_joined_unit(${target}_${number} "${unit}")
    endforeach()
  endif()
  set_property(TARGET ${target} PROPERTY SOURCES ${apart})
endfunction()
