// What is made of an OptionSet for others to read: man's page, bash's completion.
#include <algorithm>
#include <cctype>

#include "base/config/options.h"

namespace assent {
namespace {

// As roff's plain text: what looks like a command of its, or like a hyphen, is neither.
std::string Plain(const std::string& text) {
  std::string out;
  for (char c : text) {
    if ((c == '.' || c == '\'') && out.empty()) out += "\\&";
    if (c == '\\') {
      out += "\\e";
    } else if (c == '-') {
      out += "\\-";
    } else {
      out += c;
    }
  }
  return out;
}

std::string Bold(const std::string& text) { return "\\fB" + Plain(text) + "\\fR"; }

// One entry of a list; `about` may be empty.
void AppendEntry(const std::string& head, const std::string& help, const std::string& about,
                 std::string* out) {
  *out += ".TP\n" + head + "\n" + Plain(help) + "\n";
  if (!about.empty()) *out += Plain(about) + "\n";
}

std::string InOneLine(const std::vector<std::string>& words) {
  std::string out;
  for (const std::string& word : words) out += (out.empty() ? "" : " ") + word;
  return out;
}

}  // namespace

void OptionSet::CollectCommands(std::vector<const OptionSet*>* all) const {
  all->push_back(this);
  for (const auto& command : commands_) command->CollectCommands(all);
}

// Its options and arguments.
void OptionSet::AppendManual(std::string* out) const {
  const char* end = kind_ == ProgramKind::kTool ? "." : "";
  for (const Option& argument : arguments_) {
    AppendEntry(Bold(argument.ArgumentName()), argument.help() + end, About(argument), out);
  }
  for (const Option& option : options_) {
    AppendEntry(Bold(option.FlagName()) + (option.is_switch() ? "" : " \\fIVALUE\\fR"),
                option.help() + end, About(option), out);
  }
}

std::string OptionSet::ManPage() const {
  const bool is_tool = kind_ == ProgramKind::kTool;
  std::string title = program_;
  for (char& c : title) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  std::string out = ".TH " + title + (is_tool ? " 1" : " 8") + " \"\" \"Assent " +
                    std::string(Version()) + "\"\n.SH NAME\n" + Plain(program_) + " \\- " +
                    Plain(summary_) + "\n.SH SYNOPSIS\n" + Bold(program_) +
                    " [\\-\\-flag VALUE]..." + ArgumentsInUsage() + "\n.SH OPTIONS\n";
  AppendManual(&out);
  if (!is_tool) {
    AppendEntry(Bold("--config") + " \\fIFILE\\fR", "Reads a TOML file.",
                "Environment: ASSENT_CONFIG. A flag beats the environment, which beats the file.",
                &out);
    AppendEntry(Bold("--check-config"), "Prints every problem of the configuration, and ends.", "",
                &out);
    AppendEntry(Bold("--sample-config"),
                "Prints a config file with every key at its default, and ends.", "", &out);
  }
  std::vector<const OptionSet*> all;
  CollectCommands(&all);
  if (all.size() > 1) out += ".SH COMMANDS\n";
  for (const OptionSet* command : all) {
    if (command == this || !command->commands_.empty()) continue;
    out += ".SS \"" + Plain(command->program_) + command->ArgumentsInUsage() + "\"\n" +
           Plain(command->summary_) + ".\n";
    command->AppendManual(&out);
  }
  if (!tables_.empty()) out += ".SH TABLES OF THE CONFIG FILE\n";
  for (const Tables& tables : tables_) {
    OptionSet fields(tables.name, "");
    tables.describe_sample(fields);
    out += ".SS [[" + tables.name + "]]\n" + Plain(tables.help) + "\n";
    for (const Option& option : fields.options_) {
      std::string about = option.Constraint();
      if (!about.empty()) about[0] = static_cast<char>(std::toupper(about[0]));
      AppendEntry(Bold(option.name() + " = " + option.SampleText()), option.help(),
                  about.empty() ? "" : about + ".", &out);
    }
  }
  if (!footer_.empty()) out += ".SH NOTES\n" + Plain(footer_) + "\n";
  return out;
}

std::string OptionSet::BashCompletion() const {
  std::vector<const OptionSet*> all;
  CollectCommands(&all);
  std::string commands;  // Patterns for " member add".
  std::string words;     // What may stand behind each.
  std::string values;    // What a flag's value may be.
  std::vector<std::string> paths;
  std::vector<std::string> others;
  for (const OptionSet* set : all) {
    const std::string path = set->program_.substr(program_.size());
    if (set != this) commands += (commands.empty() ? "\"" : " | \"") + path + "\"";
    std::vector<std::string> here;
    for (const auto& command : set->commands_) here.push_back(command->name_);
    for (const OptionSet* from = set; from != nullptr; from = from->parent_) {
      for (const Option& option : from->options_) here.push_back(option.FlagName());
    }
    here.emplace_back("--help");
    if (set == this) {
      here.insert(here.end(), {"--version", "--man-page", "--bash-completion"});
      if (kind_ == ProgramKind::kServer) {
        here.insert(here.end(), {"--config", "--check-config", "--sample-config"});
      }
    }
    words += "    \"" + path + "\") words=\"" + InOneLine(here) + "\" ;;\n";
    for (const Option& option : set->options_) {
      if (option.is_switch()) continue;
      if (!option.words().empty()) {
        values += "    " + option.FlagName() + ") words=\"" + InOneLine(option.words()) + "\" ;;\n";
      } else {
        (option.is_path() ? paths : others).push_back(option.FlagName());
      }
    }
  }
  if (kind_ == ProgramKind::kServer) paths.emplace_back("--config");
  auto pattern = [](std::vector<std::string> flags) {
    std::sort(flags.begin(), flags.end());
    flags.erase(std::unique(flags.begin(), flags.end()), flags.end());
    std::string out;
    for (const std::string& flag : flags) out += (out.empty() ? "" : " | ") + flag;
    return out;
  };
  if (!paths.empty()) values += "    " + pattern(paths) + ") compopt -o default; return ;;\n";
  if (!others.empty()) values += "    " + pattern(others) + ") return ;;\n";
  std::string function = "_" + program_;
  std::replace(function.begin(), function.end(), '-', '_');
  std::string out = "# How bash completes " + program_ + ": made by " + program_ +
                    " --bash-completion.\n" + function + "() {\n  local command= words= i\n";
  if (!commands.empty()) {
    out +=
        "  for ((i = 1; i < COMP_CWORD; i++)); do\n    case \"$command ${COMP_WORDS[i]}\" in\n"
        "      " +
        commands + ") command+=\" ${COMP_WORDS[i]}\" ;;\n    esac\n  done\n";
  }
  out += "  case $command in\n" + words + "  esac\n  case ${COMP_WORDS[COMP_CWORD - 1]} in\n" +
         values + "  esac\n  mapfile -t COMPREPLY < <(compgen -W \"$words\" -- \"$2\")\n}\n" +
         "complete -F " + function + " " + program_ + "\n";
  return out;
}

}  // namespace assent
