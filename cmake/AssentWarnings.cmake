# Warnings for our own code; generated and packaged code is exempt. They are errors only with
# ASSENT_WERROR: a new warning of a newer compiler or library must not fail a user's build.
add_library(assent_warnings INTERFACE)
add_library(assent::warnings ALIAS assent_warnings)
target_compile_options(assent_warnings INTERFACE -Wall -Wextra -Wshadow -Wnon-virtual-dtor
                       -Woverloaded-virtual -Wimplicit-fallthrough $<$<BOOL:${ASSENT_WERROR}>:-Werror>)
# Debian's Abseil and libpqxx include <ciso646>, which has a #warning.
add_compile_options(-Wno-cpp)
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  target_compile_options(assent_warnings INTERFACE -Wthread-safety -Wno-missing-field-initializers
                         -Wno-missing-designated-field-initializers)
else()
  # g++ reports fields with default initialisers that a designated initialiser leaves out.
  target_compile_options(assent_warnings INTERFACE -Wno-missing-field-initializers)
  if(ASSENT_JOIN OR CMAKE_CXX_FLAGS MATCHES "-fsanitize")
    # Its documentation warns of false positives with sanitizers, and std::variant raises them there
    # and with heavy inlining.
    target_compile_options(assent_warnings INTERFACE -Wno-maybe-uninitialized)
  endif()
endif()
