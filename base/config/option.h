// One option of a program: its value from text and back, and what to say about it. See options.h.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace assent {

// What OptionSet::Add returns, to say more about it. Mistakes in the description (a range on a
// string, a default out of range) are bugs and end the process.
class Option {
 public:
  using Target =
      std::variant<std::string*, int*, uint32_t*, uint64_t*, bool*, std::chrono::milliseconds*,
                   std::vector<std::string>*, std::vector<int>*>;

  Option(std::string name, Target target, std::string help);

  // Numbers, lists of them and durations (in ms): the smallest and the largest allowed value.
  Option& Between(uint64_t min, uint64_t max);
  // For people, of a number: "bytes", "branches". Durations have "ms".
  Option& Unit(std::string unit);
  // Strings: the allowed words, in small letters; a value may be in capitals.
  Option& OneOf(std::vector<std::string> words);
  // Strings and lists: empty is a problem. The sample config shows `example` instead of a default.
  Option& Required(std::string example);
  // Never shown: logs say *** instead.
  Option& Secret();
  // The value may be a path, behind "unix:" as well. So it is without this call where the name ends
  // in _dir or _file.
  Option& Path();
  // The value is a name that others gave, such as a database user: no-break spaces and the like at
  // its ends, which nobody sees, came with copying.
  Option& NamesWhatOthersMade();
  // The value is the name of an environment variable, which may then begin with ASSENT_ without
  // being taken for a misspelt option.
  Option& NamesEnvironment();
  // Of a tool: also read from the environment.
  Option& FromEnvironment();
  // A tool's argument, which has no flag and no default.
  Option& Argument();
  // Of an argument: it may be left out.
  Option& Optional();

  const std::string& help() const { return help_; }
  std::string name() const { return name_; }
  std::string FlagName() const;         // "--data-dir"
  std::string EnvironmentName() const;  // "ASSENT_DATA_DIR"
  std::string ArgumentName() const;     // "PEER_ADDRESS"
  bool is_list() const;
  bool is_switch() const;
  bool is_required() const { return example_.has_value(); }
  bool is_optional() const { return optional_; }
  bool is_argument() const { return argument_; }
  bool is_path() const { return is_path_; }
  bool names_environment() const { return names_environment_; }
  bool from_environment() const { return from_environment_; }

  // Those of OneOf.
  const std::vector<std::string>& words() const { return words_; }

  // What a TOML value of this option must be: "a whole number", "a string", ...
  std::string_view TypeInWords() const;
  // The present value as TOML text.
  std::string ValueText() const;
  // As ValueText, with secrets masked.
  std::string ShownText() const;
  // What the sample config shows behind the `=`: the default, or the example of a required option.
  std::string SampleText() const;
  // "from 10 to 600000 ms", "one of: a, b", "required", or nothing.
  std::string Constraint() const;
  // Sets the value from its text form; lists take any number of texts, all others one. Answers
  // what is wrong (value, what is allowed, remedy) and leaves the target alone, or nothing.
  std::optional<std::string> Assign(const std::vector<std::string>& texts);
  // Somebody tried to give it, in vain: then it is not reported as missing as well.
  void set_tried(bool tried) { tried_ = tried; }
  bool tried() const { return tried_; }
  // The problem that remains once every source has been read, such as an absent required value.
  std::optional<std::string> Missing() const;

 private:
  std::optional<std::string> TryAssign(const std::vector<std::string>& texts);
  std::optional<std::string> AssignText(const std::string& text);
  std::optional<std::string> AssignNumber(const std::string& text);
  std::optional<std::string> ReadNumber(const std::string& text, uint64_t* number) const;

  std::string name_;
  Target target_;
  std::string help_;
  std::string unit_;
  std::string default_text_;
  std::optional<std::string> example_;
  uint64_t min_ = 0;
  uint64_t max_;
  bool has_range_ = false;
  bool secret_ = false;
  bool is_path_ = false;
  bool others_made_ = false;
  bool names_environment_ = false;
  bool from_environment_ = false;
  bool argument_ = false;
  bool optional_ = false;
  bool tried_ = false;
  std::vector<std::string> words_;
};

}  // namespace assent
