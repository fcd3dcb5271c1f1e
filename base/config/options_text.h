// Generates --help and the sample config.
#pragma once

#include <string>
#include <vector>

#include "base/config/schema.h"

namespace assent {

// One argument or flag, as listed by --help and the man page.
struct HelpEntry {
  std::string name;   // "--data-dir", "ID".
  std::string value;  // "VALUE", or empty.
  std::string help;
  std::string details;  // Constraint, default and environment variable.
};
std::vector<HelpEntry> HelpEntries(const OptionSchema& schema);
// The end of the usage line: " COMMAND", " ID [PEER_ADDRESS]".
std::string UsageArguments(const OptionSchema& schema);

std::string HelpText(const OptionSchema& schema);
// A TOML file with every key commented out at its default.
std::string SampleConfig(const OptionSchema& schema);

}  // namespace assent
