# base/config: program options. Separate from assent_base, so that libassent does not link it.
find_package(absl REQUIRED)
add_library(assent_options STATIC option.cc options.cc options_environment.cc options_file.cc options_flags.cc
  options_manual.cc options_text.cc path_text.cc schema.cc serving.cc)
add_library(assent::options ALIAS assent_options)
target_link_libraries(assent_options PUBLIC assent::base assent::files
                      PRIVATE absl::strings tomlplusplus::tomlplusplus assent::warnings)
target_compile_definitions(assent_options PRIVATE ASSENT_VERSION="${PROJECT_VERSION}")
# The top-level keys of both sample configs: a variable meant for the other server is not an error.
set(keys " ")
foreach(program assentd assent-agent)
  set(sample ${PROJECT_SOURCE_DIR}/deploy/${program}.toml)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${sample})
  file(STRINGS ${sample} lines REGEX "^#([a-z_0-9]+ =|\\[\\[)")
  foreach(line IN LISTS lines)
    if(line MATCHES "^#\\[\\[")
      break()
    endif()
    string(REGEX REPLACE "^#([a-z_0-9]+) =.*" "\\1 " key "${line}")
    string(APPEND keys "${key}")
  endforeach()
endforeach()
set_source_files_properties(options_environment.cc PROPERTIES
  COMPILE_DEFINITIONS "ASSENT_CONFIG_KEYS=\"${keys}\"")

if(ASSENT_GRPC)
  add_library(assent_common_options STATIC common_options.cc)
  add_library(assent::common_options ALIAS assent_common_options)
  target_link_libraries(assent_common_options PUBLIC assent::options PRIVATE assent::http assent::net assent::warnings)
endif()
