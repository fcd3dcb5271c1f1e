#include "coordinator/tracing/export_settings.h"

#include <charconv>
#include <limits>
#include <optional>
#include <utility>

#include "base/log/log.h"
#include "base/read_file.h"
#include "base/saved_text.h"

namespace assent::coordinator {
namespace {

struct OtelVariable {
  std::string name;
  std::string value;  // Empty is the same as unset.

  explicit operator bool() const { return !value.empty(); }
  std::string Shown() const { return name + " = \"" + value + "\""; }
};

// The CA file and the client certificate are independent of each other.
std::vector<std::string> CheckCollectorTls(const tls::TlsFiles& files) {
  const bool has_identity = !files.cert_file.empty() || !files.key_file.empty();
  auto problems = tls::CheckTlsFiles(files, has_identity ? tls::Side::kServer : tls::Side::kClient);
  for (std::string& problem : problems) {
    if (const size_t at = problem.find(" without tls_"); at != std::string::npos) {
      problem.insert(problem.find("tls_", at), "otlp_");
    }
    problem.insert(0, "otlp_");
  }
  return problems;
}

class SettingsResolver {
 public:
  SettingsResolver(const TracingOptions& options, const GetVariable& get)
      : options_(options), get_(get) {}

  ExportSettings Resolve(ResourceAttributes resource) {
    exporter_.resource = std::move(resource);
    const auto url = options_.endpoint.empty() ? EndpointOfVariables() : EndpointOfOption();
    TakeFileOptions(url);
    if (!url) return settings_;
    TakeResource();
    if (VariablesDescribe(*url)) {
      TakeHeaders();
      if (url->tls) TakeTlsVariables();
      TakeEncoding();
      TakeTimeout();
    }
    return settings_;
  }

 private:
  OtelVariable Get(const std::string& name) const {
    const char* value = get_(name.c_str());
    return {name, value == nullptr ? "" : std::string(Trimmed(WithoutLineEnd(value)))};
  }

  // The variable for traces replaces the general one.
  OtelVariable GetOtlp(const std::string& suffix) const {
    const OtelVariable traces = Get("OTEL_EXPORTER_OTLP_TRACES_" + suffix);
    return traces ? traces : Get("OTEL_EXPORTER_OTLP_" + suffix);
  }

  void Warn(std::string warning) { settings_.warnings.push_back(std::move(warning)); }

  std::optional<CollectorUrl> EndpointOfOption() {
    exporter_.endpoint = options_.endpoint;
    const auto url = ParseCollectorUrl(options_.endpoint);
    if (url.ok()) return *url;
    settings_.problems.push_back(url.status().message());
    return std::nullopt;
  }

  std::optional<CollectorUrl> EndpointOfVariables() {
    const OtelVariable endpoint = GetOtlp("ENDPOINT");
    const std::string exporters = AsciiLower(Get("OTEL_TRACES_EXPORTER").value);
    if (!endpoint || AsciiLower(Get("OTEL_SDK_DISABLED").value) == "true" ||
        (!exporters.empty() && exporters.find("otlp") == std::string::npos)) {
      return std::nullopt;
    }
    if (const OtelVariable protocol = GetOtlp("PROTOCOL"); AsciiLower(protocol.value) == "grpc") {
      Warn("tracing is off: " + protocol.Shown() +
           " is not supported; use http/json and the collector's HTTP port, usually 4318");
      return std::nullopt;
    }
    if (endpoint.value.find_first_of("?@") != std::string::npos) {
      Warn("tracing is off: " + endpoint.name +
           " has a user name or a query; put credentials into OTEL_EXPORTER_OTLP_HEADERS");
      return std::nullopt;
    }
    const auto url = ParseCollectorUrl(endpoint.value, UrlPath::kAsGiven, endpoint.name);
    if (!url.ok()) {
      Warn("tracing is off: " + url.status().message());
      return std::nullopt;
    }
    exporter_.endpoint = endpoint.value;
    exporter_.path = UrlPath::kAsGiven;
    if (endpoint.name == "OTEL_EXPORTER_OTLP_ENDPOINT") {
      exporter_.endpoint += endpoint.value.ends_with('/') ? "v1/traces" : "/v1/traces";
    }
    return *url;
  }

  // The credentials of one collector must not be sent to another.
  bool VariablesDescribe(const CollectorUrl& url) {
    const OtelVariable endpoint = GetOtlp("ENDPOINT");
    if (!endpoint) return true;
    const auto theirs = ParseCollectorUrl(endpoint.value);
    if (theirs.ok() && AsciiLower(theirs->host) == AsciiLower(url.host)) return true;
    Warn("the OTEL_EXPORTER_OTLP_* variables are ignored: " + endpoint.name +
         " does not name the host of otlp_endpoint; unset one of the two");
    return false;
  }

  void TakeFileOptions(const std::optional<CollectorUrl>& url) {
    auto& problems = settings_.problems;
    const bool has_endpoint = !options_.endpoint.empty() || GetOtlp("ENDPOINT");
    for (const auto& [name, path] : KeyValues{{"otlp_headers_file", options_.headers_file},
                                              {"otlp_tls_ca_file", options_.tls.ca_file},
                                              {"otlp_tls_cert_file", options_.tls.cert_file},
                                              {"otlp_tls_key_file", options_.tls.key_file}}) {
      if (path.empty()) continue;
      if (!has_endpoint) {
        problems.push_back(name +
                           " is set, but otlp_endpoint is empty: set it to the collector's URL");
      } else if (url && !url->tls && name.starts_with("otlp_tls")) {
        problems.push_back(name + " is set, but otlp_endpoint = \"" + exporter_.endpoint +
                           "\" does not use TLS: use https://, or unset the option");
      }
    }
    if (!has_endpoint) return;
    for (std::string& problem : CheckCollectorTls(options_.tls))
      problems.push_back(std::move(problem));
    if (!options_.headers_file.empty()) {
      const auto headers = ReadHeadersFile(options_.headers_file);
      if (!headers.ok()) problems.push_back(headers.status().message());
    }
    exporter_.request.tls = options_.tls;
    exporter_.request.headers_file = options_.headers_file;
  }

  KeyValues ParseOrWarn(const OtelVariable& variable,
                        Result<KeyValues> (*parse)(std::string_view)) {
    const auto list = parse(variable.value);
    if (list.ok()) return *list;
    Warn(variable.name + " is ignored: " + list.status().message());
    return {};
  }

  void TakeResource() {
    for (const auto& [key, value] : ParseOrWarn(Get("OTEL_RESOURCE_ATTRIBUTES"), ParseKeyValues)) {
      SetValue(exporter_.resource, key, value);
    }
    if (const OtelVariable name = Get("OTEL_SERVICE_NAME")) {
      SetValue(exporter_.resource, "service.name", name.value);
    }
  }

  void TakeHeaders() {
    if (!options_.headers_file.empty()) return;
    exporter_.request.headers = ParseOrWarn(GetOtlp("HEADERS"), ParseHeaderList);
  }

  bool AreUsable(const tls::TlsFiles& files, const std::string& variables) {
    const auto problems = CheckCollectorTls(files);
    for (const std::string& problem : problems) Warn(variables + " ignored: " + problem);
    return problems.empty();
  }

  void TakeTlsVariables() {
    tls::TlsFiles& files = exporter_.request.tls;
    const OtelVariable ca = GetOtlp("CERTIFICATE");
    if (files.ca_file.empty() && AreUsable({ca.value, "", ""}, ca.name + " is")) {
      files.ca_file = ca.value;
    }
    const OtelVariable cert = GetOtlp("CLIENT_CERTIFICATE");
    const OtelVariable key = GetOtlp("CLIENT_KEY");
    if (files.cert_file.empty() &&
        AreUsable({"", cert.value, key.value}, cert.name + " and " + key.name + " are")) {
      files.cert_file = cert.value;
      files.key_file = key.value;
    }
  }

  void TakeEncoding() {
    const OtelVariable protocol = GetOtlp("PROTOCOL");
    if (protocol && AsciiLower(protocol.value) != "http/json") {
      Warn(protocol.Shown() + " is ignored: spans are sent as http/json");
    }
    const OtelVariable compression = GetOtlp("COMPRESSION");
    exporter_.request.gzip = AsciiLower(compression.value) == "gzip";
    if (compression && !exporter_.request.gzip && AsciiLower(compression.value) != "none") {
      Warn(compression.Shown() + " is ignored: use gzip or none");
    }
  }

  void TakeTimeout() {
    const OtelVariable timeout = GetOtlp("TIMEOUT");
    if (!timeout) return;
    const char* end = timeout.value.data() + timeout.value.size();
    int ms = -1;
    if (std::from_chars(timeout.value.data(), end, ms).ptr != end || ms < 0) {
      return Warn(timeout.Shown() +
                  " is ignored: expected a number of milliseconds, such as 10000");
    }
    exporter_.answer_within =
        std::chrono::milliseconds(ms == 0 ? std::numeric_limits<int>::max() : ms);
  }

  const TracingOptions& options_;
  const GetVariable& get_;
  ExportSettings settings_;
  SpanExporterOptions& exporter_ = settings_.exporter;
};

}  // namespace

ExportSettings ResolveExportSettings(const TracingOptions& options, ResourceAttributes resource,
                                     const GetVariable& get) {
  return SettingsResolver(options, get).Resolve(std::move(resource));
}

Result<std::unique_ptr<SpanExporter>> StartTracing(const TracingOptions& options,
                                                   ResourceAttributes resource,
                                                   SpanMetrics& metrics) {
  ExportSettings settings = ResolveExportSettings(options, std::move(resource));
  if (!settings.problems.empty()) return InvalidArgument(settings.problems.front());
  for (const std::string& warning : settings.warnings) {
    LogWarning("otel_variable_ignored", {{"problem", warning}});
  }
  if (settings.exporter.endpoint.empty()) return std::unique_ptr<SpanExporter>();
  LogInfo("tracing_started", {{"otlp_endpoint", settings.exporter.endpoint}});
  return SpanExporter::Start(std::move(settings.exporter), metrics);
}

}  // namespace assent::coordinator
