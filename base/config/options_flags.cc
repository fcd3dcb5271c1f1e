// The command line: flags, commands and arguments.
#include <algorithm>
#include <cctype>

#include "base/config/options.h"

namespace assent {
namespace {

// "--data-dir" is data_dir.
std::string NameOfFlag(std::string_view flag) {
  flag.remove_prefix(std::min(flag.find_first_not_of('-'), flag.size()));
  std::string name(flag);
  std::replace(name.begin(), name.end(), '-', '_');
  return name;
}

// What scripts write behind a switch: --json=1, --json=no.
std::string SwitchText(std::string text) {
  for (char& c : text) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  for (const char* yes : {"1", "yes", "on", "y", "t", "enable"}) {
    if (text == yes) return "true";
  }
  for (const char* no : {"0", "no", "off", "n", "f", "disable"}) {
    if (text == no) return "false";
  }
  return text;
}

std::vector<std::string> SplitList(std::string_view text) {
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  std::vector<std::string> parts;
  while (!text.empty()) {
    const size_t comma = std::min(text.find(','), text.size());
    parts.emplace_back(text.substr(0, comma));
    text.remove_prefix(std::min(comma + 1, text.size()));
  }
  return parts;
}

}  // namespace

// Walks it from left to right.
class OptionSet::CommandLine {
 public:
  CommandLine(OptionSet* program, ParseResult* result) : program_(program), result_(result) {
    given_.command = program;
  }

  Given Read(const std::vector<std::string>& args) {
    bool flags_end = false;  // Behind "--".
    for (at_ = args.begin(), end_ = args.end(); at_ != end_; ++at_) {
      if (lost_) {
        help_ = help_ || *at_ == "--help" || *at_ == "-h";
      } else if (flags_end || !at_->starts_with('-') || *at_ == "-") {
        ReadWord(*at_);
      } else if (*at_ == "--") {
        // Where a tool's command takes no more arguments, it only ends a list.
        flags_end = !is_tool() || arguments_ < given_.command->arguments_.size();
        list_ = nullptr;
      } else {
        ReadFlag(*at_);
      }
    }
    if (help_) {
      result_->output = given_.command->HelpText();
      result_->exit_code = 0;
    } else if (!lost_) {
      FindMissing();
    }
    return std::move(given_);
  }

 private:
  bool is_tool() const { return program_->kind_ == ProgramKind::kTool; }
  void Report(std::string problem) { result_->problems.push_back(std::move(problem)); }

  void ReadWord(const std::string& word) {
    OptionSet& command = *given_.command;
    if (!command.commands_.empty()) return ReadCommand(word);
    if (arguments_ < command.arguments_.size()) {
      Option& argument = command.arguments_[arguments_];
      Given::Value& value = given_.values[&argument];
      value.where = "argument " + argument.ArgumentName();
      value.texts.push_back(word);
      if (!argument.is_list()) ++arguments_;  // A list takes all that follows.
    } else if (list_ != nullptr) {
      Append(word);
    } else {
      Report("argument \"" + word + "\": " + command.program_ + " takes none" +
             (command.arguments_.empty() ? ""
                                         : " beyond " + command.arguments_.back().ArgumentName()));
    }
  }

  void ReadCommand(const std::string& word) {
    OptionSet& command = *given_.command;
    for (const auto& one : command.commands_) {
      if (one->name_ != word) continue;
      given_.command = one.get();
      result_->command += (result_->command.empty() ? "" : " ") + word;
      return;
    }
    lost_ = true;  // What else stands there belongs to that command.
    Report("\"" + word + "\" is no command of " + command.program_ + "; " + Choices(command));
  }

  static std::string Choices(const OptionSet& command) {
    std::string choices;
    for (const auto& one : command.commands_) choices += (choices.empty() ? "" : ", ") + one->name_;
    return "choose among " + choices + command.HelpHint();
  }

  void ReadFlag(const std::string& arg) {
    const size_t equals = arg.find('=');
    const std::string flag = arg.substr(0, equals);
    std::optional<std::string> value;
    if (equals != std::string::npos) value = arg.substr(equals + 1);
    list_ = nullptr;
    if (flag == "--help" || flag == "-h") {
      help_ = true;
    } else if (flag == "--version") {
      result_->output = program_->program_ + " " + std::string(Version()) + "\n";
      result_->exit_code = 0;
    } else if (flag == "--man-page") {
      result_->output = program_->ManPage();
      result_->exit_code = 0;
    } else if (flag == "--bash-completion") {
      result_->output = program_->BashCompletion();
      result_->exit_code = 0;
    } else if (flag == "--sample-config" && !is_tool()) {
      result_->output = program_->SampleConfig();
      result_->exit_code = 0;
    } else if (flag == "--check-config" && !is_tool()) {
      given_.check_config = true;
    } else if (flag == "--config" && !is_tool()) {
      if (auto path = ValueOf(flag, value)) given_.config = *path;
    } else if (Option* option = FindFlag(flag)) {
      ReadOption(flag, option, value);
    } else {
      lost_ = is_tool();  // Nobody knows whether a value follows.
      Report("flag " + flag + ": not known" +
             given_.command->Suggestion(NameOfFlag(flag), &Option::FlagName));
    }
  }

  Option* FindFlag(const std::string& flag) const {
    for (OptionSet* set = given_.command; set != nullptr; set = set->parent_) {
      Option* option = set->Find(NameOfFlag(flag));
      if (option != nullptr && option->FlagName() == flag) return option;
    }
    return nullptr;
  }

  // Behind the `=`, or the next argument.
  std::optional<std::string> ValueOf(const std::string& flag, std::optional<std::string> value) {
    if (!value && at_ + 1 != end_) value = *++at_;
    if (!value) Report("flag " + flag + ": a value must follow it");
    return value;
  }

  void ReadOption(const std::string& flag, Option* option, std::optional<std::string> value) {
    if (option->is_switch()) {
      value = !value ? "true" : is_tool() ? SwitchText(*value) : *value;
    } else if (!(value = ValueOf(flag, value))) {
      option->set_tried(true);
      return;
    }
    Given::Value& values = given_.values[option];
    values.where = "flag " + flag;
    if (!option->is_list()) {
      values.texts = {*value};  // The last one counts.
    } else if (is_tool()) {
      list_ = &values;
      Append(*value);
    } else {
      values.texts.push_back(*value);
    }
  }

  void Append(const std::string& value) {
    for (std::string& one : SplitList(value)) list_->texts.push_back(std::move(one));
  }

  void FindMissing() {
    OptionSet& command = *given_.command;
    if (!command.commands_.empty()) Report("a command is missing; " + Choices(command));
    for (size_t i = arguments_; i < command.arguments_.size(); ++i) {
      const Option& argument = command.arguments_[i];
      if (argument.is_optional() || given_.values.contains(&command.arguments_[i])) continue;
      Report("argument " + argument.ArgumentName() + " is missing: " + argument.help() +
             command.HelpHint());
    }
  }

  OptionSet* program_;
  ParseResult* result_;
  Given given_;
  std::vector<std::string>::const_iterator at_;
  std::vector<std::string>::const_iterator end_;
  size_t arguments_ = 0;          // So many have been given.
  Given::Value* list_ = nullptr;  // A tool's list that goes on with the next word.
  bool help_ = false;
  bool lost_ = false;  // A tool's command line makes no sense from here on.
};

OptionSet::Given OptionSet::ReadFlags(const std::vector<std::string>& args, ParseResult* result) {
  return CommandLine(this, result).Read(args);
}

}  // namespace assent
