# base/files: atomic file replacement, and TOML text as editors save it.
find_package(absl REQUIRED)
add_library(assent_files STATIC new_file.cc toml_text.cc)
add_library(assent::files ALIAS assent_files)
target_link_libraries(assent_files PUBLIC assent::base PRIVATE absl::strings assent::warnings)
