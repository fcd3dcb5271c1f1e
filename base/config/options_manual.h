// Generates the man page and the bash completion script of a program and all its commands.
#pragma once

#include <string>

#include "base/config/schema.h"

namespace assent {

std::string ManPage(const OptionSchema& schema);
std::string BashCompletion(const OptionSchema& schema);

}  // namespace assent
