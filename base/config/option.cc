#include "base/config/option.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>
#include <algorithm>
#include <charconv>
#include <limits>
#include "base/check.h"
#include "base/config/path_text.h"
#include "base/saved_text.h"

namespace assent {
namespace {

using std::chrono::milliseconds;

template <typename... Cases>
struct Overloaded : Cases... {
  using Cases::operator()...;
};
template <typename... Cases>
Overloaded(Cases...) -> Overloaded<Cases...>;

std::string Quoted(std::string_view text) {
  std::string out = "\"";
  for (char c : text) {
    static constexpr char kHex[] = "0123456789abcdef";
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (static_cast<unsigned char>(c) < 0x20) {
      out += std::string("\\u00") + kHex[c >> 4] + kHex[c & 15];
    } else {
      out += c;
    }
  }
  return out + '"';
}

std::string QuotedList(std::vector<std::string> texts) {
  for (std::string& text : texts) text = Quoted(text);
  return "[" + absl::StrJoin(texts, ", ") + "]";
}

std::string Normalized(std::string_view word) {
  return absl::AsciiStrToLower(std::string(Trimmed(word)));
}

}  // namespace

Option::Option(std::string name, Target target, std::string help)
    : name_(std::move(name)), target_(target), help_(std::move(help)) {
  max_ = std::numeric_limits<int64_t>::max();  // The largest TOML integer.
  if (Is<uint32_t>()) max_ = std::numeric_limits<uint32_t>::max();
  if (Is<int>() || Is<std::vector<int>>()) {
    max_ = std::numeric_limits<int>::max();
  }
  is_path_ = name_.ends_with("_dir") || name_.ends_with("_file");
  if (Is<milliseconds>()) {
    ASSENT_CHECK(name_.ends_with("_ms"));
    unit_ = "ms";
  }
  default_text_ = ValueText();
}

Option& Option::Between(uint64_t min, uint64_t max) {
  ASSENT_CHECK(is_number() || Is<std::vector<int>>());
  ASSENT_CHECK(min <= max && max <= max_);
  min_ = min;
  max_ = max;
  has_range_ = true;
  // The default must be within the range.
  ASSENT_CHECK(is_list() || argument_ || !AssignNumber(default_text_));
  return *this;
}

Option& Option::OneOf(std::vector<std::string> words) {
  ASSENT_CHECK(is_string());
  words_ = std::move(words);
  return *this;
}

Option& Option::Required(std::string example) {
  ASSENT_CHECK(is_string() || is_list());
  example_ = std::move(example);
  return *this;
}

std::string Option::FlagName() const {
  std::string flag = "--" + name_;
  std::replace(flag.begin(), flag.end(), '_', '-');
  return flag;
}

std::string Option::EnvironmentName() const { return "ASSENT_" + ArgumentName(); }

std::string Option::ArgumentName() const { return absl::AsciiStrToUpper(name_); }

std::string Option::TypeName() const {
  if (is_string()) return "a string";
  if (is_switch()) return "true or false";
  if (is_list()) return Is<std::vector<int>>() ? "a list of integers" : "a list of strings";
  return Is<milliseconds>() ? "an integer number of milliseconds" : "an integer";
}

std::string Option::ValueText() const {
  return std::visit(
      Overloaded{
          [](const std::string* value) { return Quoted(*value); },
          [](const bool* value) { return std::string(*value ? "true" : "false"); },
          [](const std::vector<std::string>* value) { return QuotedList(*value); },
          [](const std::vector<int>* value) { return "[" + absl::StrJoin(*value, ", ") + "]"; },
          [](const milliseconds* value) { return std::to_string(value->count()); },
          [](const auto* value) { return std::to_string(*value); },
      },
      target_);
}

bool Option::IsEmpty() const { return ValueText() == "\"\"" || ValueText() == "[]"; }

std::string Option::SampleText() const {
  if (!example_) return default_text_;
  return is_list() ? QuotedList({*example_}) : Quoted(*example_);
}

std::string Option::Range() const {
  return "from " + std::to_string(min_) + " to " + std::to_string(max_) +
         (unit_.empty() ? "" : " " + unit_);
}

std::string Option::Constraint() const {
  std::vector<std::string> parts;
  if (example_) parts.emplace_back("required");
  if (has_range_ || !unit_.empty()) parts.push_back(has_range_ ? Range() : "in " + unit_);
  if (!words_.empty()) parts.push_back("one of: " + absl::StrJoin(words_, ", "));
  if (parts.empty()) return "";
  parts[0][0] = absl::ascii_toupper(static_cast<unsigned char>(parts[0][0]));
  return absl::StrJoin(parts, "; ") + ".";
}

std::optional<std::string> Option::Assign(const std::vector<std::string>& texts) {
  auto problem = TryAssign(texts);
  rejected_ = rejected_ || problem.has_value();
  return problem;
}

std::optional<std::string> Option::TryAssign(const std::vector<std::string>& texts) {
  if (auto* list = std::get_if<std::vector<std::string>*>(&target_)) {
    **list = texts;
    return std::nullopt;
  }
  if (auto* list = std::get_if<std::vector<int>*>(&target_)) {
    std::vector<int> numbers;
    for (const std::string& text : texts) {
      uint64_t number = 0;
      if (auto problem = ReadNumber(text, &number)) return problem;
      numbers.push_back(static_cast<int>(number));
    }
    **list = std::move(numbers);
    return std::nullopt;
  }
  if (texts.size() != 1) return name_ + ": expected one value, got " + std::to_string(texts.size());
  const std::string& text = texts.front();
  if (auto* value = std::get_if<bool*>(&target_)) {
    const std::string word = Normalized(text);
    if (word != "true" && word != "false") {
      return name_ + ": \"" + text + "\" is invalid; must be true or false";
    }
    **value = word == "true";
    return std::nullopt;
  }
  return is_string() ? AssignText(text) : AssignNumber(text);
}

std::optional<std::string> Option::AssignText(const std::string& text) {
  std::string value = text;
  if (!words_.empty()) {
    value = Normalized(text);
    if (std::find(words_.begin(), words_.end(), value) == words_.end()) {
      return name_ + ": \"" + text +
             "\" is invalid; must be one of: " + absl::StrJoin(words_, ", ");
    }
  }
  if (is_path_) {
    if (auto problem = NotAPath(text)) return name_ + ": \"" + text + "\" " + *problem;
  }
  if (external_name_ && HasUnseenEnd(text)) {
    return name_ + ": \"" + text + "\" " + std::string(kUnseenEnd);
  }
  *std::get<std::string*>(target_) = std::move(value);
  return std::nullopt;
}

std::optional<std::string> Option::ReadNumber(const std::string& text, uint64_t* number) const {
  std::string_view digits = Trimmed(text);
  const bool negative = digits.starts_with('-');
  if (negative || digits.starts_with('+')) digits.remove_prefix(1);
  const bool hexadecimal = digits.starts_with("0x") || digits.starts_with("0X");
  if (hexadecimal) digits.remove_prefix(2);
  const char* end = digits.data() + digits.size();
  auto [stop, error] = std::from_chars(digits.data(), end, *number, hexadecimal ? 16 : 10);
  if (stop != end || digits.empty()) {
    return name_ + ": \"" + text + "\" is not " + (is_list() ? "an integer" : TypeName()) +
           "; use digits only";
  }
  bool overflow = error == std::errc::result_out_of_range;
  if (overflow || (negative && *number != 0) || *number < min_ || *number > max_) {
    return name_ + ": " + text + " is out of range; choose a value " + Range();
  }
  return std::nullopt;
}

std::optional<std::string> Option::AssignNumber(const std::string& text) {
  uint64_t number = 0;
  if (auto problem = ReadNumber(text, &number)) return problem;
  if (auto* small = std::get_if<int*>(&target_)) **small = static_cast<int>(number);
  if (auto* narrow = std::get_if<uint32_t*>(&target_)) **narrow = static_cast<uint32_t>(number);
  if (auto* wide = std::get_if<uint64_t*>(&target_)) **wide = number;
  if (auto* time = std::get_if<milliseconds*>(&target_)) **time = milliseconds(number);
  return std::nullopt;
}

std::optional<std::string> Option::Missing() const {
  if (!example_ || rejected_ || !IsEmpty()) return std::nullopt;
  return name_ + ": required, but not given; for example " + name_ + " = " + SampleText();
}

}  // namespace assent
