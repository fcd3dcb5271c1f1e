#include "adapters/common/database_url.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <utility>

#include "adapters/common/text.h"
#include "adapters/common/url_parameters.h"
#include "base/read_file.h"
#include "base/saved_text.h"
#include "base/visible.h"

namespace assent::adapters {
namespace {

constexpr size_t kNowhere = std::string_view::npos;

Status MalformedUrl(const std::string& problem) {
  return InvalidArgument(problem +
                         "; write SCHEME://USER:PASSWORD@HOST:PORT/DATABASE?NAME=VALUE, with "
                         "special characters percent-encoded (@ is %40, & is %26)");
}

bool IsAlphanumericOr(std::string_view also, std::string_view text) {
  return std::all_of(text.begin(), text.end(), [also](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || also.find(c) != kNowhere;
  });
}

// The text before and after the first `separator`.
std::pair<std::string_view, std::string_view> SplitAt(char separator, std::string_view text) {
  const size_t at = text.find(separator);
  return {text.substr(0, at), at == kNowhere ? "" : text.substr(at + 1)};
}

// Text with an invalid escape was never encoded, so all of it is literal.
std::string PercentDecoded(std::string_view text) {
  const auto is_hex = [text](size_t at) {
    return at < text.size() && std::isxdigit(static_cast<unsigned char>(text[at])) != 0;
  };
  std::string decoded;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '%') {
      decoded += text[at];
      continue;
    }
    if (!is_hex(at + 1) || !is_hex(at + 2)) return std::string(text);
    decoded += static_cast<char>(std::stoi(std::string(text.substr(at + 1, 2)), nullptr, 16));
    at += 2;
  }
  return decoded;
}

Result<std::string> KindOfScheme(std::string_view written) {
  std::string scheme = AsciiLowercase(written);
  if (scheme.starts_with("jdbc:")) scheme.erase(0, 5);
  const bool plain = IsAlphanumericOr("+-_", scheme);
  const std::string name(plain ? SplitAt('+', scheme).first : "");
  if (name == "postgresql" || name == "postgres" || name == "pgsql" || name == "postgis") {
    return std::string("postgresql");
  }
  if (name == "mysql" || name == "mysql2") return std::string("mysql");
  if (name == "mariadb") return name;
  return InvalidArgument("the URL's scheme " + (plain ? "\"" + scheme + "\" " : "") +
                         "is not supported; use postgresql://, mysql:// or mariadb://");
}

bool AssignsPassword(std::string_view text) {
  const std::string lower = AsciiLowercase(text);
  return lower.find("password=") != kNowhere || lower.find("passwd=") != kNowhere ||
         lower.find("pwd=") != kNowhere;
}

// The '@' that ends the credentials. An unencoded password may contain '@' and '?', and so may the
// query; the query is recognized by its first parameter.
size_t EndOfCredentials(std::string_view text) {
  size_t query = text.find('?');
  for (; query != kNowhere; query = text.find('?', query + 1)) {
    if (IsUrlParameter(SplitAt('=', text.substr(query + 1)).first)) break;
  }
  return text.substr(0, query).rfind('@');
}

Status ReadUrlAddress(std::string_view address, DatabaseUrl* url) {
  auto [host, port] = SplitAt(':', address);
  if (address.starts_with('[')) {
    const auto [inside, after] = SplitAt(']', address.substr(1));
    if (address.find(']') == kNowhere || !(after.empty() || after.starts_with(':'))) {
      return MalformedUrl("the URL's IPv6 address is not of the form [ADDRESS]:PORT");
    }
    host = inside;
    port = SplitAt(':', after).second;
  } else if (port.find(':') != kNowhere) {
    return MalformedUrl("the URL's host has several colons (an IPv6 address needs [brackets])");
  }
  url->host = PercentDecoded(host);
  if (port.empty() || ApplyUrlParameter("port", std::string(port), url).ok()) return Ok();
  return MalformedUrl("the URL's port is not a number from 1 to 65535");
}

Status ReadUrlQuery(std::string_view query, DatabaseUrl* url) {
  // Text before an '@' or after a password may be the rest of an unencoded password.
  bool may_quote = query.find('@') == kNowhere;
  for (int number = 1; !query.empty(); ++number) {
    const auto [parameter, rest] = SplitAt('&', query);
    query = rest;
    if (parameter.empty()) continue;
    const auto [name, value] = SplitAt('=', parameter);
    const bool secret = AssignsPassword(std::string(name) + "=");
    std::string subject = "the URL's parameter number " + std::to_string(number);
    if (IsUrlParameter(name) || (may_quote && IsAlphanumericOr("-_.", name))) {
      const bool show =
          may_quote && !secret && IsUrlParameter(name) && IsAlphanumericOr("-_", value);
      subject = "the URL's parameter \"" + std::string(show ? parameter : name) + "\"";
    }
    if (!secret && (AssignsPassword(PercentDecoded(value)) || value.find('#') != kNowhere)) {
      return MalformedUrl(subject + " contains a # or another parameter");
    }
    if (Status applied = ApplyUrlParameter(name, PercentDecoded(value), url); !applied.ok()) {
      return InvalidArgument(subject + " " + applied.message());
    }
    may_quote = may_quote && !secret;
  }
  return Ok();
}

// `text` follows the "://".
Status ReadUrlParts(std::string_view text, DatabaseUrl* url) {
  const size_t at = EndOfCredentials(text);
  const auto [user, password] = SplitAt(':', at == kNowhere ? "" : text.substr(0, at));
  const auto [location, query] = SplitAt('?', at == kNowhere ? text : text.substr(at + 1));
  const auto [address, path] = SplitAt('/', location);
  const std::string_view after_slash = SplitAt('/', password).second;
  if (user.find_first_of("/?;=") != kNowhere || AssignsPassword(password) ||
      SplitAt('?', after_slash).second.find('=') != kNowhere ||
      (path.empty() && !after_slash.empty()) ||
      (path.empty() && !address.empty() && query.find('@') != kNowhere)) {
    return MalformedUrl("the URL is ambiguous about where its user and password end");
  }
  if (address.find(',') != kNowhere) {
    return InvalidArgument("the URL names several hosts; give only the primary");
  }
  if (path.find_first_of("/#;&= ") != kNowhere) {
    return MalformedUrl("the URL's database name contains a space or one of / # ; & =");
  }
  url->user = PercentDecoded(user);
  url->password = PercentDecoded(password);
  url->database = PercentDecoded(path);
  if (Status read = ReadUrlAddress(address, url); !read.ok()) return read;
  if (Status read = ReadUrlQuery(query, url); !read.ok()) return read;
  if (url->host.find(',') != kNowhere ||
      !(url->host.starts_with('/') || IsAlphanumericOr(".-_:%", url->host))) {
    return MalformedUrl("the URL's host is not one name, address or absolute path");
  }
  return Ok();
}

Status CheckUrlTls(const DatabaseUrl& url) {
  const auto given = url.parameters.find("sslmode");
  const std::string mode = given == url.parameters.end() ? "" : given->second;
  const bool has_ca = !url.tls_ca_file.empty();
  const bool has_cert = url.parameters.contains("sslcert");
  const bool optional = mode == "disable" || mode == "allow" || mode == "prefer";
  if (optional && (has_ca || has_cert)) {
    return InvalidArgument("sslmode=" + mode +
                           " permits unencrypted connections, but a certificate file is given; "
                           "remove one of the two");
  }
  if (mode.starts_with("verify") && (!has_ca || url.tls_ca_file == "system")) {
    return InvalidArgument(
        "the URL asks for a verified server (" + mode +
        "), but names no CA file; add sslrootcert=FILE, such as "
        "/etc/ssl/certs/ca-certificates.crt, or use sslmode=require to encrypt without verifying");
  }
  if (has_cert != url.parameters.contains("sslkey")) {
    return InvalidArgument(
        "the URL has only one of sslcert and sslkey; give both for a client certificate, or "
        "sslrootcert for the server's CA");
  }
  if (url.host.starts_with('/') && (has_ca || has_cert || (!mode.empty() && !optional))) {
    return InvalidArgument("the URL asks for TLS on a unix socket; name a host, or remove TLS");
  }
  return Ok();
}

}  // namespace

Result<DatabaseUrl> ParseDatabaseUrl(std::string_view written) {
  const std::string line = WithoutLineEnd(std::string(written));
  std::string_view text = Trimmed(line);
  // Some readers of .env files keep the quotes.
  if (text.size() > 1 && (text[0] == '"' || text[0] == '\'') && text.ends_with(text[0])) {
    text = text.substr(1, text.size() - 2);
  }
  if (text.empty()) return MalformedUrl("the URL is empty");
  if (!IsVisible(text) || text.find("%00") != kNowhere) {
    return MalformedUrl("the URL contains a control character or is not UTF-8");
  }
  const size_t end = text.find("://");
  if (end == kNowhere) return MalformedUrl("the URL has no scheme");
  Result<std::string> kind = KindOfScheme(text.substr(0, end));
  if (!kind.ok()) return kind.status();
  DatabaseUrl url;
  url.kind = *std::move(kind);
  if (Status read = ReadUrlParts(text.substr(end + 3), &url); !read.ok()) return read;
  return url;
}

Result<std::string> ReadUrlVariable(const std::string& name) {
  if (name.empty() || !IsAlphanumericOr("_", name)) {
    return InvalidArgument("give the name of an environment variable, such as DATABASE_URL");
  }
  if (const char* value = std::getenv(name.c_str())) return std::string(value);
  return InvalidArgument("the environment variable " + name + " is not set; export the URL in it");
}

Status CompleteDatabaseUrl(DatabaseUrl* url) {
  if (url->database.empty()) {
    return InvalidArgument("the URL names no database; add /DATABASE after the host");
  }
  const bool postgres = url->kind == "postgresql";
  // Apply libpq's environment variables, so that the URL selects the same server as in psql.
  const struct {
    bool omitted;
    const char *parameter, *variable;
  } parts[] = {{url->host.empty(), "host", "PGHOST"},
               {url->port == 0, "port", "PGPORT"},
               {url->user.empty(), "user", "PGUSER"},
               {!url->parameters.contains("sslmode"), "sslmode", "PGSSLMODE"}};
  for (const auto& part : parts) {
    const char* value = std::getenv(part.variable);
    if (!postgres || !part.omitted || value == nullptr || *value == '\0') continue;
    if (Status applied = ApplyUrlParameter(part.parameter, value, url); !applied.ok()) {
      return InvalidArgument(part.variable + ("=" + Visible(value)) + " " + applied.message());
    }
  }
  if (url->host.empty()) url->host = postgres ? "/var/run/postgresql" : "/run/mysqld";
  if (url->port == 0) url->port = postgres ? 5432 : 3306;
  if (url->user.empty()) {
    const passwd* account = getpwuid(geteuid());
    if (account == nullptr) return InvalidArgument("the URL names no user; add USER@ to the host");
    url->user = account->pw_name;
  }
  if (Status tls = CheckUrlTls(*url); !tls.ok()) return tls;
  if (url->parameters.contains("sslcert") && url->tls_ca_file.empty()) {
    url->parameters.emplace("sslmode", "require");
  }
  return Ok();
}

std::string LocationOf(const DatabaseUrl& url) {
  const std::string host = url.host.find(':') == kNowhere ? url.host : "[" + url.host + "]";
  return Visible(host + ":" + std::to_string(url.port) + "/" + url.database);
}

}  // namespace assent::adapters
