// Reads options from ASSENT_ variables, and reports misspelt ones.
#pragma once

#include <string>
#include <vector>

#include "base/config/schema.h"

namespace assent {

void ReadEnvironment(OptionSchema& schema, const std::vector<std::string>& environment,
                     std::vector<std::string>* problems);

}  // namespace assent
