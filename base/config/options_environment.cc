// Options from the environment, and which of its ASSENT_ variables are misspelt.
#include <algorithm>
#include <set>

#include "base/config/options.h"
#include "base/read_file.h"

namespace assent {
namespace {

// Keys of all config files of Assent, with spaces between and around: one environment may serve all
// programs. CMake reads them from deploy/*.toml, which the programs print.
constexpr std::string_view kKeysOfPrograms = ASSENT_CONFIG_KEYS;

// Variables that are no options: the tests' ways into a process.
bool IsTestVariable(std::string_view name) {
#if defined(ASSENT_FAILPOINTS)
  if (name == "ASSENT_STOP_AT" || name == "ASSENT_STOP_FILE" || name == "ASSENT_MUTANT")
    return true;
#endif
  return name == "ASSENT_REWRITE" || name == "ASSENT_CACHE" || name.starts_with("ASSENT_TEST_");
}

// The name as it would stand in the file: ASSENT_DATA_DIR is data_dir.
std::string PlainName(std::string_view variable) {
  std::string name(variable.substr(std::string_view("ASSENT_").size()));
  for (char& c : name) c = static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
  return name;
}

// Of another program that may be run in the same environment.
bool IsOfAnother(const std::string& name) {
  return name == "endpoint" ||  // assentctl's, which has no config file;
         name == "agents" ||    // nor has the Python client.
         kKeysOfPrograms.find(" " + name + " ") != std::string_view::npos;
}

// What only the config of an agent can tell: the variables with its databases' passwords.
bool SoundsSecret(const std::string& name) {
  return name.find("passw") != std::string::npos || name.find("secret") != std::string::npos;
}

std::vector<std::string> Split(const std::string& text) {
  std::vector<std::string> parts(1);
  for (char c : text) {
    if (c == ',') {
      parts.emplace_back();
    } else {
      parts.back() += c;
    }
  }
  return parts;
}

}  // namespace

void OptionSet::ReadEnvironment(const std::vector<std::string>& environment, ParseResult* result) {
  std::set<std::string> named;  // Variables that hold a password and the like.
  auto collect = [&](const OptionSet& set) {
    for (const Option& option : set.options_) {
      if (!option.names_environment()) continue;
      std::string quoted = option.ValueText();
      named.insert(quoted.substr(1, quoted.size() - 2));
    }
  };
  collect(*this);
  for (const Tables& tables : tables_) {
    for (const auto& row : tables.rows) collect(*row);
  }
  const bool is_tool = kind_ == ProgramKind::kTool;
  for (const std::string& line : environment) {
    std::string variable = line.substr(0, line.find('='));
    if (!variable.starts_with("ASSENT_") || variable.size() == line.size()) continue;
    if (variable == "ASSENT_CONFIG" || IsTestVariable(variable) || named.contains(variable)) {
      continue;
    }
    // A file of variables that was saved on Windows leaves a carriage return at each one's end.
    const std::string value = WithoutLineEnd(line.substr(variable.size() + 1));
    const std::string name = PlainName(variable);
    Option* option = Find(name);
    if (is_tool && (option == nullptr || !option->from_environment() || value.empty())) continue;
    if (option == nullptr || option->EnvironmentName() != variable) {
      const bool shortened = std::any_of(options_.begin(), options_.end(), [&](const Option& own) {
        return own.name().starts_with(name + "_");
      });
      if (option == nullptr && (IsOfAnother(name) || (SoundsSecret(name) && !shortened))) continue;
      result->problems.push_back("environment " + variable + ": names no option of " + program_ +
                                 Suggestion(name, &Option::EnvironmentName));
      continue;
    }
    std::vector<std::string> texts;
    if (!option->is_list()) {
      texts = {value};
    } else if (!value.empty()) {
      texts = Split(value);
    }
    if (auto problem = option->Assign(texts)) {
      result->problems.push_back("environment " + variable + ": " + *problem);
    }
  }
}

}  // namespace assent
