// Parsers for request headers and resource attributes. Errors give the position of a bad entry and
// never its text, which may be a secret.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"

namespace assent::coordinator {

using KeyValues = std::vector<std::pair<std::string, std::string>>;

std::string AsciiLower(std::string_view text);

// Replaces the value of `key`, or appends it.
void SetValue(KeyValues& list, const std::string& key, std::string value);

// The format of the OTEL_* variables: "key=value,key=value", percent-encoded.
Result<KeyValues> ParseKeyValues(std::string_view text);
// The same, for HTTP headers. Names are returned in lower case.
Result<KeyValues> ParseHeaderList(std::string_view text);
// Reads otlp_headers_file: one "Name: value" per line. Names are returned in lower case.
Result<KeyValues> ReadHeadersFile(const std::string& path);

}  // namespace assent::coordinator
