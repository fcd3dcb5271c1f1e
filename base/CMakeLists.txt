# base: what every room may use; knows nothing of transactions but their ids.
add_library(assent_base STATIC
  base32.cc types/branch_words.cc check.cc crc32c.cc failpoint.cc ids.cc log/log.cc log/log_line.cc mutant.cc random.cc read_file.cc
  saved_text.cc types/self_check.cc status.cc visible.cc)
add_library(assent::base ALIAS assent_base)
target_include_directories(assent_base PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(assent_base PUBLIC Threads::Threads PRIVATE spdlog::spdlog assent::warnings)
if(ASSENT_FAILPOINTS)
  target_compile_definitions(assent_base PUBLIC ASSENT_FAILPOINTS)
endif()

# Apart from assent_base: only programs pay for it.
add_library(assent_options STATIC config/option.cc config/options.cc config/options_environment.cc config/options_file.cc
  config/options_flags.cc config/options_manual.cc config/options_text.cc config/path_text.cc config/serving.cc config/toml_text.cc)
add_library(assent::options ALIAS assent_options)
target_link_libraries(assent_options PUBLIC assent::base
                      PRIVATE tomlplusplus::tomlplusplus assent::warnings)
target_compile_definitions(assent_options PRIVATE ASSENT_VERSION="${PROJECT_VERSION}")
# The keys of every program's config file, down to its first table: an environment with another
# program's variables is none with mistakes. The programs print these files, and a test compares.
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
set_source_files_properties(config/options_environment.cc PROPERTIES
  COMPILE_DEFINITIONS "ASSENT_CONFIG_KEYS=\"${keys}\"")

add_subdirectory(acts)
add_subdirectory(backup)
add_subdirectory(metrics)
add_subdirectory(net)
add_subdirectory(socket)
add_subdirectory(tls)
