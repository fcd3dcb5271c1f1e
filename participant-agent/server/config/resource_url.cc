#include "participant-agent/server/config/resource_url.h"

#include <sys/stat.h>

#include <cstdlib>
#include <string_view>
#include <tuple>

#include "adapters/common/database_url.h"
#include "base/log/log.h"

namespace assent::agent {
namespace {

constexpr std::string_view kOmittedKey{"\0", 1};

Status UrlConflict(const std::string& key, const std::string& value) {
  return InvalidArgument(key + " is \"" + value + "\", which contradicts the URL: remove one");
}

// A key may supply a part that the URL omits, or repeat it.
Status MergeKeys(const ResourceOptions& resource, adapters::DatabaseUrl* url) {
  if (resource.kind != kOmittedKey && !adapters::FitsKind(*url, resource.kind)) {
    return UrlConflict("kind", resource.kind);
  }
  for (const auto& [key, value, part] :
       {std::tuple("host", &resource.host, &url->host),
        std::tuple("database", &resource.database, &url->database),
        std::tuple("user", &resource.user, &url->user),
        std::tuple("tls_ca_file", &resource.tls_ca_file, &url->tls_ca_file)}) {
    if (value->empty() || *value == kOmittedKey) continue;
    if (!part->empty() && *part != *value) return UrlConflict(key, *value);
    *part = *value;
  }
  if (url->port == 0) url->port = static_cast<uint16_t>(resource.port);
  if (resource.port != 0 && resource.port != url->port) {
    return UrlConflict("port", std::to_string(resource.port));
  }
  if (!url->password.empty() && !(resource.password_file + resource.password_env).empty()) {
    return InvalidArgument(
        "the URL has a password, and password_file or password_env is given too: keep one");
  }
  // The key promises verification of the host name, which a weaker sslmode would take back.
  if (!resource.tls_ca_file.empty() &&
      url->parameters.emplace("sslmode", "verify-full").first->second == "require") {
    url->parameters["sslmode"] = "verify-full";
  }
  return adapters::CompleteDatabaseUrl(url);
}

Status ApplyUrl(ResourceOptions* resource) {
  // These keys are logged.
  for (const std::string* value : {&resource->host, &resource->database, &resource->user}) {
    if (value->find("://") == std::string::npos) continue;
    return InvalidArgument("host, database or user contains a URL: move it to the key url");
  }
  if (resource->url.empty() && resource->url_env.empty()) {
    if (!resource->database.empty() && !resource->user.empty()) return Ok();
    return InvalidArgument(std::string(resource->database.empty() ? "database" : "user") +
                           " is missing: set database and user, or url");
  }
  if (!resource->url.empty() && !resource->url_env.empty()) {
    return InvalidArgument("url and url_env are both given: keep one");
  }
  const Result<std::string> text =
      resource->url.empty() ? adapters::ReadUrlVariable(resource->url_env) : resource->url;
  if (!text.ok()) return InvalidArgument("url_env: " + text.status().message());
  if (resource->url.starts_with('$') || resource->url.starts_with("env:")) {
    return InvalidArgument("url does not expand variables: write url_env = \"NAME\"");
  }
  Result<adapters::DatabaseUrl> url = adapters::ParseDatabaseUrl(*text);
  if (!url.ok()) return url.status();
  if (Status merged = MergeKeys(*resource, &*url); !merged.ok()) return merged;
  if (resource->kind == kOmittedKey) resource->kind = url->kind;
  resource->host = url->host;
  resource->port = url->port;
  resource->database = url->database;
  resource->user = url->user;
  resource->tls_ca_file = url->tls_ca_file;
  resource->url_password = url->password;
  resource->url_parameters = url->parameters;
  resource->url_unused = url->unused;
  return Ok();
}

std::string ConfigPath(int argc, char** argv) {
  const char* variable = std::getenv("ASSENT_CONFIG");
  std::string path = variable == nullptr ? "" : variable;
  for (int i = 1; i < argc; ++i) {
    const std::string_view flag = argv[i];
    if (flag == "--config" && i + 1 < argc) path = argv[i + 1];
    if (flag.starts_with("--config=")) path = flag.substr(flag.find('=') + 1);
  }
  return path;
}

}  // namespace

void MarkKeysOmitted(ResourceOptions* resource) { resource->kind = resource->host = kOmittedKey; }

Status ResolveUrl(ResourceOptions* resource) {
  Status applied = ApplyUrl(resource);
  // After an error the kind is unknown, and no further problem may be derived from a default.
  if (resource->kind == kOmittedKey) resource->kind = applied.ok() ? ResourceOptions().kind : "";
  if (resource->host == kOmittedKey) resource->host = ResourceOptions().host;
  return applied;
}

void LogUrlWarnings(const Options& options, int argc, char** argv) {
  const std::string path = ConfigPath(argc, argv);
  struct stat file {};
  const bool readable = ::stat(path.c_str(), &file) == 0 && (file.st_mode & S_IROTH) != 0;
  for (const ResourceOptions& resource : options.resources) {
    for (const std::string& name : resource.url_unused) {
      LogWarning("url_parameter_unused", {{"resource", resource.name}, {"parameter", name}});
    }
    if (!readable || resource.url.empty() || resource.url_password.empty()) continue;
    LogWarning("password_world_readable",
               {{"resource", resource.name},
                {"file", path},
                {"remedy", "chmod o-r the file, or use password_file or url_env"}});
  }
}

}  // namespace assent::agent
