# tests/adapters: one list for each adapter, beside its tests.
foreach(adapter IN ITEMS common postgres mysql)
  include(${adapter}.cmake)
endforeach()
add_subdirectory(contract)
