// One option of a program: its type, constraints and conversion from and to text. See options.h.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace assent {

// Returned by OptionSet::Add. An invalid definition (a range on a string, a default out of range)
// is a bug and aborts the process.
class Option {
 public:
  using Target =
      std::variant<std::string*, int*, uint32_t*, uint64_t*, bool*, std::chrono::milliseconds*,
                   std::vector<std::string>*, std::vector<int>*>;

  Option(std::string name, Target target, std::string help);

  // Numbers, lists of numbers and durations (in ms): the inclusive range.
  Option& Between(uint64_t min, uint64_t max);
  // The unit shown with a number: "bytes", "branches". Durations have "ms".
  Option& Unit(std::string unit) { return Set(unit_, std::move(unit)); }
  // Strings: the allowed values, in lowercase. Input is case-insensitive.
  Option& OneOf(std::vector<std::string> words);
  // Strings and lists: must not be empty. The sample config shows `example` instead of a default.
  Option& Required(std::string example);
  // Logged as ***.
  Option& Secret() { return Set(secret_, true); }
  // The value may be a path, also after "unix:". Implied by a name that ends in _dir or _file.
  Option& Path() { return Set(is_path_, true); }
  // The value is usually pasted, such as a database user: reject invisible characters at its ends.
  Option& ExternalName() { return Set(external_name_, true); }
  // The value names an environment variable, which may then begin with ASSENT_ without being
  // reported as a misspelt option.
  Option& NamesEnvironment() { return Set(names_environment_, true); }
  // Tools: also read the option from the environment.
  Option& FromEnvironment() { return Set(from_environment_, true); }
  // Tools: a positional argument, which has no flag and no default.
  Option& Argument() { return Set(argument_, true); }
  // The positional argument may be omitted.
  Option& Optional() { return Set(optional_, true); }

  const std::string& help() const { return help_; }
  std::string name() const { return name_; }
  std::string FlagName() const;         // "--data-dir"
  std::string EnvironmentName() const;  // "ASSENT_DATA_DIR"
  std::string ArgumentName() const;     // "PEER_ADDRESS"
  bool is_list() const { return Is<std::vector<std::string>>() || Is<std::vector<int>>(); }
  bool is_switch() const { return Is<bool>(); }
  bool is_string() const { return Is<std::string>(); }
  bool is_number() const { return !is_list() && !is_switch() && !is_string(); }
  bool is_required() const { return example_.has_value(); }
  bool is_optional() const { return optional_; }
  bool is_argument() const { return argument_; }
  bool is_path() const { return is_path_; }
  bool names_environment() const { return names_environment_; }
  bool from_environment() const { return from_environment_; }
  const std::vector<std::string>& words() const { return words_; }

  // For messages: "an integer", "a string", ...
  std::string TypeName() const;
  // The current value as TOML.
  std::string ValueText() const;
  bool IsEmpty() const;
  // As ValueText, with secrets masked.
  std::string ShownText() const { return secret_ && !IsEmpty() ? "***" : ValueText(); }
  // The value in the sample config: the default, or the example of a required option.
  std::string SampleText() const;
  // A sentence such as "From 10 to 600000 ms." or "Required.", or empty.
  std::string Constraint() const;
  // Sets the value; lists take any number of texts, other types one. On failure, returns the
  // problem (value, allowed values, remedy) and leaves the target unchanged.
  std::optional<std::string> Assign(const std::vector<std::string>& texts);
  // An attempt to set the option has been reported as a problem, so it is not also "missing".
  void set_rejected(bool rejected) { rejected_ = rejected; }
  bool rejected() const { return rejected_; }
  // The problem to report if the option is required and no source has set it.
  std::optional<std::string> Missing() const;

 private:
  template <typename T>
  bool Is() const {
    return std::holds_alternative<T*>(target_);
  }
  template <typename T>
  Option& Set(T& property, T value) {
    property = std::move(value);
    return *this;
  }
  std::string Range() const;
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
  bool external_name_ = false;
  bool names_environment_ = false;
  bool from_environment_ = false;
  bool argument_ = false;
  bool optional_ = false;
  bool rejected_ = false;
  std::vector<std::string> words_;
};

}  // namespace assent
