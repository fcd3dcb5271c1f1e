// Parses the command line: flags, commands and positional arguments.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/config/schema.h"

namespace assent {

struct ParsedFlags {
  struct Value {
    std::string where;  // "flag --port", "argument ID".
    std::vector<std::string> texts;
  };
  std::map<Option*, Value> values;  // Not yet assigned, since they override the other sources.
  std::string config;
  bool check_config = false;
  OptionSchema* command = nullptr;  // The innermost command, or the program itself.
  std::string command_name;         // "member add"
  std::string output;               // The text for --help, --version and the like.
};

ParsedFlags ReadFlags(OptionSchema& program, const std::vector<std::string>& args,
                      std::vector<std::string>* problems);

}  // namespace assent
