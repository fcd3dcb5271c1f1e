#include "coordinator/tracing/key_values.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <optional>

#include "base/read_file.h"
#include "base/saved_text.h"

namespace assent::coordinator {
namespace {

// Removes the text up to the next separator from `rest`, and returns it trimmed.
std::string_view TakeField(std::string_view& rest, std::string_view separators) {
  const std::string_view field = rest.substr(0, rest.find_first_of(separators));
  rest.remove_prefix(field.size());
  if (!rest.empty()) rest.remove_prefix(rest.starts_with("\r\n") ? 2 : 1);
  return Trimmed(field);
}

std::optional<std::string> PercentDecoded(std::string_view text) {
  std::string decoded;
  for (size_t i = 0; i < text.size(); ++i) {
    auto byte = static_cast<unsigned char>(text[i]);
    if (byte == '%') {
      if (text.size() - i < 3) return std::nullopt;
      const char* digits = text.data() + i + 1;
      if (std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2) return std::nullopt;
      i += 2;
    }
    decoded += static_cast<char>(byte);
  }
  return decoded;
}

// `where` begins the error message.
Status AddHeader(const std::string& where, std::string_view name, std::string_view value,
                 KeyValues& headers) {
  const auto in_token = [](unsigned char c) {
    return std::isalnum(c) || std::string_view("!#$%&'*+-.^_`|~").find(c) != std::string_view::npos;
  };
  if (name.empty() || !std::all_of(name.begin(), name.end(), in_token)) {
    return InvalidArgument(where + " has an invalid header name; use letters, digits and '-'");
  }
  if (std::any_of(value.begin(), value.end(), [](unsigned char c) { return std::iscntrl(c); })) {
    return InvalidArgument(where + " has a control character in its value; remove it");
  }
  const std::string lower = AsciiLower(name);
  for (const char* own :
       {"connection", "content-encoding", "content-length", "content-type", "transfer-encoding"}) {
    if (lower == own) return InvalidArgument(where + " is " + own + ", which is fixed; remove it");
  }
  SetValue(headers, lower, std::string(value));
  return Ok();
}

}  // namespace

std::string AsciiLower(std::string_view text) {
  std::string lower(text);
  std::transform(lower.begin(), lower.end(), lower.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return lower;
}

void SetValue(KeyValues& list, const std::string& key, std::string value) {
  std::erase_if(list, [&key](const auto& entry) { return entry.first == key; });
  list.emplace_back(key, std::move(value));
}

Result<KeyValues> ParseKeyValues(std::string_view text) {
  KeyValues list;
  while (!text.empty()) {
    std::string_view entry = TakeField(text, ",");
    if (entry.empty()) continue;
    const std::string where = "entry " + std::to_string(list.size() + 1);
    if (entry.starts_with('=') || entry.find('=') == std::string_view::npos) {
      return InvalidArgument(where + " is not key=value; write a comma inside a value as %2C");
    }
    const auto key = PercentDecoded(TakeField(entry, "="));
    const auto value = PercentDecoded(Trimmed(entry));
    if (!key || !value) return InvalidArgument(where + " has a stray '%'; write it as %25");
    list.emplace_back(*key, *value);
  }
  return list;
}

Result<KeyValues> ParseHeaderList(std::string_view text) {
  const auto list = ParseKeyValues(text);
  if (!list.ok()) return list.status();
  KeyValues headers;
  int number = 0;
  for (const auto& [name, value] : *list) {
    const std::string where = "entry " + std::to_string(++number);
    if (Status added = AddHeader(where, name, value, headers); !added.ok()) return added;
  }
  return headers;
}

Result<KeyValues> ReadHeadersFile(const std::string& path) {
  const auto text = ReadPrivateFile("otlp_headers_file", path);
  if (!text.ok()) return text.status();
  const std::string file = "otlp_headers_file " + path;
  KeyValues headers;
  std::string_view rest = *text;
  for (int number = 1; !rest.empty(); ++number) {
    std::string_view line = TakeField(rest, "\r\n");
    if (line.empty() || line.starts_with('#')) continue;
    const std::string where = file + ": line " + std::to_string(number);
    if (line.find(':') == std::string_view::npos) {
      return InvalidArgument(where + " has no colon; write \"Name: value\"");
    }
    const std::string_view name = TakeField(line, ":");
    if (Status added = AddHeader(where, name, Trimmed(line), headers); !added.ok()) return added;
  }
  // Also a file that is being rewritten: a request without credentials would lose its spans.
  if (headers.empty()) return InvalidArgument(file + ": has no header; write \"Name: value\"");
  return headers;
}

}  // namespace assent::coordinator
