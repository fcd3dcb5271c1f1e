# Defines the header-only targets assent::pqxx and assent::mysqlcppconn, each if its driver is installed.
# Sets assent_pqxx_FOUND and assent_mysqlcppconn_FOUND.

function(assent_add_driver name header)
  string(TOUPPER ASSENT_${name} prefix)
  find_path(${prefix}_INCLUDE_DIR ${header})
  find_library(${prefix}_LIBRARY ${name})
  mark_as_advanced(${prefix}_INCLUDE_DIR ${prefix}_LIBRARY)
  if(NOT ${prefix}_INCLUDE_DIR OR NOT ${prefix}_LIBRARY)
    return()
  endif()
  set(assent_${name}_FOUND TRUE PARENT_SCOPE)
  if(NOT TARGET assent::${name})
    add_library(assent::${name} INTERFACE IMPORTED ${assent_driver_scope})
    target_include_directories(assent::${name} INTERFACE ${${prefix}_INCLUDE_DIR})
    target_link_libraries(assent::${name} INTERFACE assent::client ${${prefix}_LIBRARY} ${ARGN})
  endif()
endfunction()

find_library(ASSENT_PQ_LIBRARY pq)  # A static libpqxx needs it.
mark_as_advanced(ASSENT_PQ_LIBRARY)
if(ASSENT_PQ_LIBRARY)
  assent_add_driver(pqxx pqxx/pqxx ${ASSENT_PQ_LIBRARY})
endif()
assent_add_driver(mysqlcppconn cppconn/connection.h)
