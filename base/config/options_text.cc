#include "base/config/options_text.h"

#include <absl/strings/str_join.h>
#include <algorithm>
#include <sstream>

namespace assent {
namespace {

// Breaks `text` into lines of at most 100 columns, each prefixed with `indent`.
std::string Wrapped(const std::string& text, const std::string& indent) {
  constexpr size_t kColumns = 100;
  std::istringstream words(text);
  std::string out;
  std::string line = indent;
  for (std::string word; words >> word;) {
    if (line.size() > indent.size() && line.size() + 1 + word.size() > kColumns) {
      out += line + "\n";
      line = indent;
    }
    line += (line.size() > indent.size() ? " " : "") + word;
  }
  return line.size() > indent.size() ? out + line + "\n" : out;
}

std::string Details(const Option& option, bool is_tool) {
  std::string details = option.Constraint();
  if (!details.empty()) details += " ";
  const bool show_default = is_tool
                                ? !option.is_switch() && !option.is_argument() && !option.IsEmpty()
                                : !option.is_required();
  if (show_default) details += "Default: " + option.ValueText() + ". ";
  if (!is_tool || option.from_environment()) {
    details += "Environment: " + option.EnvironmentName() + ".";
  }
  return details;
}

void AppendSample(const OptionSchema& schema, std::string* out) {
  for (const Option& option : schema.options) {
    *out += "\n" + Wrapped(option.help(), "# ") + Wrapped(option.Constraint(), "# ");
    *out += "#" + option.name() + " = " + option.SampleText() + "\n";
  }
}

}  // namespace

std::vector<HelpEntry> HelpEntries(const OptionSchema& schema) {
  const bool is_tool = schema.is_tool();
  std::vector<HelpEntry> entries;
  auto add = [&](const Option& option, const std::string& name, const char* value) {
    entries.push_back(
        {name, value, option.help() + (is_tool ? "." : ""), Details(option, is_tool)});
  };
  for (const Option& argument : schema.arguments) add(argument, argument.ArgumentName(), "");
  for (const Option& option : schema.options) {
    const char* value = is_tool && option.is_list() ? "VALUE[,VALUE]..." : "VALUE";
    add(option, option.FlagName(), option.is_switch() ? "" : value);
  }
  if (is_tool) return entries;
  entries.push_back(
      {"--config", "FILE",
       "Read options from a TOML file. Flags override the environment, which overrides the file.",
       "Environment: ASSENT_CONFIG."});
  entries.push_back({"--check-config", "", "Report all configuration errors, then exit.", ""});
  entries.push_back({"--sample-config", "", "Print a config file with all keys, then exit.", ""});
  return entries;
}

std::string UsageArguments(const OptionSchema& schema) {
  std::string out = schema.commands.empty() ? "" : " COMMAND";
  for (const Option& argument : schema.arguments) {
    const std::string name = argument.ArgumentName();
    out += argument.is_optional() ? " [" + name + "]" : " " + name;
    if (argument.is_list()) out += "...";
  }
  return out;
}

std::string HelpText(const OptionSchema& schema) {
  std::string out = schema.program + ": " + schema.summary + "\n\nUsage: " + schema.program +
                    " [--flag VALUE]..." + UsageArguments(schema) + "\n\n";
  size_t widest = 0;
  for (const auto* command : schema.commands) widest = std::max(widest, command->name.size());
  for (const auto* command : schema.commands) {
    out += "  " + command->name + std::string(widest + 2 - command->name.size(), ' ') +
           command->summary + "\n";
  }
  if (!schema.commands.empty()) out += "\n";
  for (const HelpEntry& entry : HelpEntries(schema)) {
    out += "  " + entry.name + (entry.value.empty() ? "" : " ") + entry.value + "\n";
    out += Wrapped(entry.help, "      ") + Wrapped(entry.details, "      ");
  }
  out += schema.parent == nullptr ? "  --help, --version, --man-page, --bash-completion\n"
                                  : "  --help\n";
  std::vector<std::string> inherited;
  for (const OptionSchema* outer = schema.parent; outer != nullptr; outer = outer->parent) {
    for (const Option& option : outer->options) inherited.push_back(option.FlagName());
  }
  if (!inherited.empty()) {
    out += "\n" + Wrapped("Global flags: " + absl::StrJoin(inherited, ", ") + ".", "");
  }
  for (const auto& tables : schema.tables) {
    out += "\nThe file may also contain [[" + tables.name + "]] tables; see --sample-config.\n";
  }
  if (!schema.footer.empty()) out += "\n" + Wrapped(schema.footer, "");
  return out;
}

std::string SampleConfig(const OptionSchema& schema) {
  std::string out = "# " + schema.program + ": " + schema.summary + ".\n#\n";
  out += Wrapped(
      "Each key is commented out and shows its default, or an example if it has none. A top-level "
      "key `some_name` can also be set with the flag --some-name or the environment variable "
      "ASSENT_SOME_NAME. Flags override the environment, which overrides this file. To validate "
      "the file, run: " +
          schema.program + " --config FILE --check-config",
      "# ");
  AppendSample(schema, &out);
  for (const auto& tables : schema.tables) {
    out += "\n" + Wrapped(tables.help, "# ") + "#[[" + tables.name + "]]\n";
    AppendSample(*tables.sample, &out);
  }
  return out;
}

}  // namespace assent
