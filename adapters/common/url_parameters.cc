#include "adapters/common/url_parameters.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "adapters/common/text.h"

namespace assent::adapters {
namespace {

// Each meaning with its spellings, in lowercase and without '-' and '_'.
using Spellings = std::pair<std::string_view, std::string_view>;

constexpr Spellings kParameterNames[] = {
    {"host", "host"},
    {"socket", "socket unixsocket socketpath localsocket"},
    {"port", "port"},
    {"dbname", "dbname database"},
    {"user", "user username"},
    {"password", "password passwd"},
    {"sslmode", "sslmode"},
    {"ssl", "ssl usessl tls"},
    {"sslrootcert", "sslrootcert sslca"},
    {"sslcert", "sslcert"},
    {"sslkey", "sslkey"},
    {"connect_timeout", "connecttimeout"},
    {"channel_binding", "channelbinding"},
    {"options", "options"},
    {"schema", "schema"},
    {"search_path", "searchpath currentschema"},
    {"charset", "charset clientencoding characterencoding encoding"},
    {"target_session_attrs", "targetsessionattrs"},
    {"unused",
     "applicationname fallbackapplicationname connectionlimit pool pooltimeout poolmaxconns "
     "parsetime useunicode allowpublickeyretrieval autoreconnect reconnect statementcachesize "
     "preparethreshold rewritebatchedstatements rewritebatchedinserts serverversion"}};

constexpr Spellings kSslModes[] = {{"disable", "disable disabled false 0"},
                                   {"allow", "allow"},
                                   {"prefer", "prefer preferred"},
                                   {"require", "require required trust noverify skipverify"},
                                   {"verify-ca", "verifyca"},
                                   {"verify-full", "verifyfull verifyidentity true 1"}};

// Empty if `word` is not in the table.
template <size_t N>
std::string MeaningOf(std::string_view word, const Spellings (&table)[N]) {
  std::string plain = AsciiLowercase(word);
  std::erase_if(plain, [](char c) { return c == '-' || c == '_'; });
  if (plain.find(' ') != std::string::npos) return "";
  for (const auto& [meaning, spellings] : table) {
    if ((" " + std::string(spellings) + " ").find(" " + plain + " ") != std::string::npos) {
      return std::string(meaning);
    }
  }
  return "";
}

std::optional<uint16_t> PositiveNumber(const std::string& text) {
  uint16_t number = 0;
  const char* end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number);
  if (error != std::errc() || stop != end || number == 0) return std::nullopt;
  return number;
}

template <typename T>
Status SetOnce(const T& value, T* part) {
  if (*part != T() && *part != value) {
    return InvalidArgument("contradicts another part of the URL; keep one of the two");
  }
  *part = value;
  return Ok();
}

std::string Escaped(const std::string& text, std::string_view special, char escape) {
  std::string escaped;
  for (char c : text) {
    if (special.find(c) != std::string_view::npos) escaped += escape;
    escaped += c;
  }
  return escaped;
}

Status ApplyPostgresParameter(const std::string& meaning, const std::string& value,
                              DatabaseUrl* url) {
  if (url->kind != "postgresql") return InvalidArgument("is only for PostgreSQL; remove it");
  if (meaning == "target_session_attrs") {
    if (value == "any" || value == "read-write" || value == "primary") return Ok();
    return InvalidArgument("must be any, read-write or primary: the agent works on the primary");
  }
  if (meaning == "channel_binding") {
    if (value != "disable" && value != "prefer" && value != "require") {
      return InvalidArgument("must be disable, prefer or require");
    }
    return SetOnce(value, &url->parameters[meaning]);
  }
  // `schema` is one case-sensitive name; `search_path` is a list in SQL syntax.
  const std::string path = meaning == "schema" ? '"' + Escaped(value, "\"", '"') + '"' : value;
  std::string& options = url->parameters["options"];
  if (!options.empty()) options += ' ';
  options +=
      meaning == "options" ? value : "-c search_path=" + Escaped(path, " \t\r\n\f\v\\", '\\');
  return Ok();
}

}  // namespace

bool IsUrlParameter(std::string_view name) { return !MeaningOf(name, kParameterNames).empty(); }

Status ApplyUrlParameter(std::string_view name, const std::string& value, DatabaseUrl* url) {
  const std::string meaning = MeaningOf(name, kParameterNames);
  if (meaning.empty()) {
    return InvalidArgument(
        "is not supported; remove it (docs/guides/databases.md lists the parameters)");
  }
  // The unit of connectTimeout differs between drivers.
  if (meaning == "unused" || (meaning == "connect_timeout" && name != meaning)) {
    url->unused.emplace_back(name);
    return Ok();
  }
  if (meaning == "password") return SetOnce(value, &url->password);
  if (value.empty()) return InvalidArgument("has no value; give one, or remove it");
  if (meaning == "user") return SetOnce(value, &url->user);
  if (meaning == "dbname") return SetOnce(value, &url->database);
  if (meaning == "sslrootcert") return SetOnce(value, &url->tls_ca_file);
  if (meaning == "sslcert" || meaning == "sslkey") return SetOnce(value, &url->parameters[meaning]);
  if (meaning == "host" || meaning == "socket") {
    const bool is_path = value.starts_with('/');
    if (meaning == "socket" && !is_path) return InvalidArgument("must be an absolute path");
    if (is_path && url->host == "localhost") url->host.clear();  // Many drivers need a placeholder.
    return SetOnce(value, &url->host);
  }
  if (meaning == "port" || meaning == "connect_timeout") {
    const std::optional<uint16_t> number = PositiveNumber(value);
    if (!number) return InvalidArgument("must be a number from 1 to 65535");
    return meaning == "port" ? SetOnce(*number, &url->port)
                             : SetOnce(value, &url->parameters[meaning]);
  }
  if (meaning == "sslmode" || meaning == "ssl") {
    const std::string mode = MeaningOf(value, kSslModes);
    if (!mode.empty()) return SetOnce(mode, &url->parameters["sslmode"]);
    return InvalidArgument("must be disable, allow, prefer, require, verify-ca or verify-full");
  }
  if (meaning == "charset") {
    constexpr Spellings kUtf8[] = {{"UTF-8", "utf8 utf8mb3 utf8mb4 unicode"}};
    if (!MeaningOf(value, kUtf8).empty()) return Ok();
    return InvalidArgument("must name UTF-8, which the agent always uses; remove it");
  }
  return ApplyPostgresParameter(meaning, value, url);
}

}  // namespace assent::adapters
