#include "base/config/options_flags.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>
#include <algorithm>
#include "base/config/options_manual.h"
#include "base/config/options_text.h"

namespace assent {
namespace {

// "--data-dir" is data_dir.
std::string NameOfFlag(std::string_view flag) {
  flag.remove_prefix(std::min(flag.find_first_not_of('-'), flag.size()));
  std::string name(flag);
  std::replace(name.begin(), name.end(), '-', '_');
  return name;
}

// Tools accept the usual spellings of a boolean: --json=1, --json=no.
std::string SwitchText(std::string text) {
  absl::AsciiStrToLower(&text);
  for (const char* yes : {"1", "yes", "on", "y", "t", "enable"}) {
    if (text == yes) return "true";
  }
  for (const char* no : {"0", "no", "off", "n", "f", "disable"}) {
    if (text == no) return "false";
  }
  return text;
}

class FlagReader {
 public:
  FlagReader(OptionSchema* program, std::vector<std::string>* problems)
      : program_(program), problems_(problems) {
    flags_.command = program;
  }

  ParsedFlags Read(const std::vector<std::string>& args) {
    bool flags_end = false;  // After "--".
    for (at_ = args.begin(), end_ = args.end(); at_ != end_; ++at_) {
      if (skip_rest_) {
        help_ = help_ || *at_ == "--help" || *at_ == "-h";
      } else if (flags_end || !at_->starts_with('-') || *at_ == "-") {
        ReadWord(*at_);
      } else if (*at_ == "--") {
        // Where a tool's command takes no more arguments, it only ends a list.
        flags_end = !is_tool() || arguments_ < flags_.command->arguments.size();
        list_ = nullptr;
      } else {
        ReadFlag(*at_);
      }
    }
    if (help_) {
      flags_.output = HelpText(*flags_.command);
    } else if (!skip_rest_) {
      FindMissing();
    }
    return std::move(flags_);
  }

 private:
  bool is_tool() const { return program_->is_tool(); }
  void Report(std::string problem) { problems_->push_back(std::move(problem)); }

  void ReadWord(const std::string& word) {
    OptionSchema& command = *flags_.command;
    if (!command.commands.empty()) return ReadCommand(word);
    if (arguments_ < command.arguments.size()) {
      Option& argument = command.arguments[arguments_];
      ParsedFlags::Value& value = flags_.values[&argument];
      value.where = "argument " + argument.ArgumentName();
      value.texts.push_back(word);
      if (!argument.is_list()) ++arguments_;  // A list takes all that follows.
    } else if (list_ != nullptr) {
      Append(word);
    } else {
      Report(
          "unexpected argument \"" + word + "\": " + command.program + " takes no arguments" +
          (command.arguments.empty() ? "" : " after " + command.arguments.back().ArgumentName()));
    }
  }

  void ReadCommand(const std::string& word) {
    OptionSchema& command = *flags_.command;
    for (OptionSchema* one : command.commands) {
      if (one->name != word) continue;
      flags_.command = one;
      flags_.command_name += (flags_.command_name.empty() ? "" : " ") + word;
      return;
    }
    skip_rest_ = true;  // The remaining arguments belong to the unknown command.
    Report("unknown command \"" + word + "\" for " + command.program + "; " + Choices(command));
  }

  static std::string Choices(const OptionSchema& command) {
    std::string choices;
    for (OptionSchema* one : command.commands) choices += (choices.empty() ? "" : ", ") + one->name;
    return "available commands: " + choices + command.HelpHint();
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
      flags_.output = program_->program + " " + std::string(Version()) + "\n";
    } else if (flag == "--man-page") {
      flags_.output = ManPage(*program_);
    } else if (flag == "--bash-completion") {
      flags_.output = BashCompletion(*program_);
    } else if (flag == "--sample-config" && !is_tool()) {
      flags_.output = SampleConfig(*program_);
    } else if (flag == "--check-config" && !is_tool()) {
      flags_.check_config = true;
    } else if (flag == "--config" && !is_tool()) {
      if (auto path = ValueOf(flag, value)) flags_.config = *path;
    } else if (Option* option = FindFlag(flag)) {
      ReadOption(flag, option, value);
    } else {
      skip_rest_ = is_tool();  // The next argument may or may not be its value.
      Report("unknown flag " + flag + flags_.command->Suggest(NameOfFlag(flag), &Option::FlagName));
    }
  }

  Option* FindFlag(const std::string& flag) const {
    for (OptionSchema* set = flags_.command; set != nullptr; set = set->parent) {
      Option* option = set->Find(NameOfFlag(flag));
      if (option != nullptr && option->FlagName() == flag) return option;
    }
    return nullptr;
  }

  // After the `=`, or the next argument.
  std::optional<std::string> ValueOf(const std::string& flag, std::optional<std::string> value) {
    if (!value && at_ + 1 != end_) value = *++at_;
    if (!value) Report("flag " + flag + " requires a value");
    return value;
  }

  void ReadOption(const std::string& flag, Option* option, std::optional<std::string> value) {
    if (option->is_switch()) {
      value = !value ? "true" : is_tool() ? SwitchText(*value) : *value;
    } else if (!(value = ValueOf(flag, value))) {
      option->set_rejected(true);
      return;
    }
    ParsedFlags::Value& values = flags_.values[option];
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

  // Accepts "a,b" and "[a,b]".
  void Append(std::string value) {
    if (value.starts_with('[') && value.ends_with(']')) value = value.substr(1, value.size() - 2);
    for (const auto part : absl::StrSplit(value, ',')) list_->texts.emplace_back(part);
    if (list_->texts.back().empty()) list_->texts.pop_back();
  }

  void FindMissing() {
    OptionSchema& command = *flags_.command;
    if (!command.commands.empty()) Report("a command is missing; " + Choices(command));
    for (size_t i = arguments_; i < command.arguments.size(); ++i) {
      const Option& argument = command.arguments[i];
      if (argument.is_optional() || flags_.values.contains(&command.arguments[i])) continue;
      Report("argument " + argument.ArgumentName() + " is missing: " + argument.help() +
             command.HelpHint());
    }
  }

  OptionSchema* program_;
  std::vector<std::string>* problems_;
  ParsedFlags flags_;
  std::vector<std::string>::const_iterator at_;
  std::vector<std::string>::const_iterator end_;
  size_t arguments_ = 0;                // Positional arguments read so far.
  ParsedFlags::Value* list_ = nullptr;  // A tool's list that continues with the next word.
  bool help_ = false;
  bool skip_rest_ = false;  // The remaining arguments cannot be interpreted.
};

}  // namespace

ParsedFlags ReadFlags(OptionSchema& program, const std::vector<std::string>& args,
                      std::vector<std::string>* problems) {
  return FlagReader(&program, problems).Read(args);
}

}  // namespace assent
