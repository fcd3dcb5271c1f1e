// A config file of any bytes: it is made into UTF-8 with as many lines, or a line is named.
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/check.h"
#include "base/files/toml_text.h"
#include "base/saved_text.h"
#include "base/visible.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string saved = assent::Utf8Of(std::string(reinterpret_cast<const char*>(data), size));
  const assent::TomlText plain = assent::PlainToml(saved);
  const auto lines = static_cast<size_t>(std::count(plain.text.begin(), plain.text.end(), '\n'));
  ASSENT_CHECK(plain.line <= lines + 1);
  ASSENT_CHECK((plain.line == 0) == plain.problem.empty());
  assent::LineOf(plain.text, lines);
  std::string_view rest = plain.text;
  while (size_t bytes = assent::CharacterBytes(rest)) rest.remove_prefix(bytes);
  ASSENT_CHECK(rest.empty());
  return 0;
}
