// Normalizes a config file that an editor or copy and paste has altered, before it is parsed.
#pragma once

#include <string>
#include <string_view>

namespace assent {

struct TomlText {
  // What is good TOML already stands here unchanged. Lines keep their numbers.
  std::string text;
  // Where the meaning is not certain: the line, from 1, and what is wrong there with its remedy. 0:
  // nowhere.
  size_t line = 0;
  std::string problem;
};

// Reads right what can mean one thing only: a word processor's quotes around a value, its spaces
// between words, line ends of old Macs, comments in whatever encoding, the code fence of a page
// that the text was copied from. `saved` is what ReadFile answers.
TomlText PlainToml(std::string_view saved);

// The key that a line sets, or that it goes on with, and what stands behind its `=` there; empty if
// there is none.
struct TomlLine {
  std::string key;
  std::string value;
};
TomlLine LineOf(std::string_view text, size_t line);

}  // namespace assent
