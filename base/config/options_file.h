// Reads options from a TOML file, with toml++.
#pragma once

#include <string>
#include <vector>

#include "base/config/schema.h"

namespace assent {

// Returns false if the file is unreadable or not valid TOML.
bool ReadConfigFile(OptionSchema& schema, const std::string& path,
                    std::vector<std::string>* problems);

}  // namespace assent
