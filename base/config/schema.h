// The options of one program, command or table row, as plain data. OptionSet builds a schema; the
// readers of flags, files and the environment and the generators of help texts walk it.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/config/option.h"

namespace assent {

// The version of this build, for example "0.1.0".
std::string_view Version();

enum class ProgramKind {
  kServer,
  // Has no config file, reads only the variables marked Option::FromEnvironment(), and ignores
  // empty ones. List values may be separated by commas or spaces.
  kTool,
};

struct OptionSchema {
  // An array of tables, `[[name]]` in the file.
  struct Tables {
    std::string name;
    std::string help;
    std::function<void(size_t count)> resize;
    std::function<std::shared_ptr<OptionSchema>(size_t i)> describe_row;
    std::shared_ptr<void> sample_row;  // Holds the targets of `sample`.
    std::shared_ptr<OptionSchema> sample;
    std::vector<std::shared_ptr<OptionSchema>> rows{};
    bool rejected = false;  // See Option::rejected().
  };

  bool is_tool() const { return kind == ProgramKind::kTool; }
  std::string HelpHint() const { return "; see " + program + " --help"; }
  Option* Find(std::string_view option_name);
  // "; did you mean x?" for the closest name, which is then marked as rejected.
  std::string Suggest(std::string_view unknown, std::string (Option::*spelling)() const);

  std::string program;  // "assentctl", or for a command "assentctl member add".
  std::string name;     // For a command: "add".
  std::string summary;
  std::string footer;
  ProgramKind kind = ProgramKind::kServer;
  OptionSchema* parent = nullptr;  // For a command.
  std::deque<Option> options;      // A deque keeps references valid.
  std::deque<Option> arguments;
  std::vector<OptionSchema*> commands;
  std::vector<Tables> tables;
  std::vector<std::function<std::vector<std::string>()>> checks;
};

}  // namespace assent
