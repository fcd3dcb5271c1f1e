# Example programs.
add_executable(bank_transfer bank_transfer.cc)
target_link_libraries(bank_transfer PRIVATE assent::client assent::warnings)

add_executable(app_held app_held.cc)
target_link_libraries(app_held PRIVATE assent::pqxx assent::mysqlcppconn assent::warnings)

add_subdirectory(two-services)

# The README's first program, as printed there.
file(READ ${PROJECT_SOURCE_DIR}/README.md readme)
string(REGEX MATCH "```cpp\n([^`]*)```" found "${readme}")
if(NOT found)
  message(FATAL_ERROR "README.md has no C++ code block")
endif()
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/readme_program.cc CONTENT "${CMAKE_MATCH_1}" @ONLY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/README.md)
add_executable(readme_program ${CMAKE_CURRENT_BINARY_DIR}/readme_program.cc)
target_include_directories(readme_program PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(readme_program PRIVATE assent::client assent::warnings)
