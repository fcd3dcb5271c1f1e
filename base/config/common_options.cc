#include "base/config/common_options.h"

#include "base/http/http_server.h"
#include "base/net/address.h"

namespace assent {

void AddCommonOptions(OptionSet& set, CommonOptions& o, const std::string& api_example) {
  const std::string http_rules =
      " Uses HTTPS if TLS is configured; otherwise it must be a loopback address. An empty value "
      "or port 0 disables it.";
  set.Add("http_listen", &o.http_listen,
          "Listen address for /metrics and /healthz, HOST:PORT." + http_rules);
  set.Add("http_idle_timeout_ms", &o.http_idle_timeout,
          "Time without progress after which a connection to http_listen is closed.")
      .Between(100, 30'000);
  set.Add("api_listen", &o.api_listen,
          "Listen address for the HTTP API (docs/guides/http.md), HOST:PORT, such as " +
              api_example + "." + http_rules);
  set.Add("bare_error_details", &o.bare_error_details,
          "Send gRPC error details as a bare ErrorDetail instead of a google.rpc.Status, for "
          "clients with their own stubs that expect that format (docs/guides/client-grpc.md).");
  set.Add("direct_connections", &o.direct_connections,
          "Accept direct connections on `listen`. They carry the most frequent calls without gRPC "
          "and use less CPU (docs/internals/direct-connections.md).");
  set.Add("tls_ca_file", &o.tls.ca_file,
          "PEM file with the CA certificates used to verify peers. If set, clients must present a "
          "certificate.");
  set.Add("tls_cert_file", &o.tls.cert_file,
          "PEM file with this server's certificate. Required to listen on a non-loopback address.");
  set.Add("tls_key_file", &o.tls.key_file,
          "PEM file with the certificate's unencrypted private key. Must not be readable by other "
          "users.");
  set.Add("tls_mode", &o.tls.mode,
          "With certificates: \"require\" uses only TLS. For moving a cluster to TLS, \"allow\" "
          "also accepts plaintext and connects in plaintext, and \"prefer\" also accepts plaintext "
          "and connects with TLS; both need loopback addresses.")
      .OneOf({"allow", "prefer", "require"});
  set.Add("log_level", &o.log_level, "Minimum severity of logged messages.")
      .OneOf({"debug", "info", "warning", "error"});
  set.Add("log_format", &o.log_format,
          "Format of the log on standard error; \"json\" writes one object per line.")
      .OneOf({"text", "json"});
}

std::vector<std::string> CheckCommonOptions(const CommonOptions& o) {
  std::vector<std::string> problems;
  const bool has_tls = o.tls.required();
  if (o.tls.empty() && o.tls.mode != "require") {
    problems.push_back("tls_mode = \"" + o.tls.mode +
                       "\" needs certificates: set tls_cert_file, tls_key_file and tls_ca_file");
  }
  AddProblem(net::CheckListenAddress("listen", o.listen, has_tls), &problems);
  AddProblem(http::CheckAddress("http_listen", o.http_listen, has_tls), &problems);
  AddProblem(http::CheckAddress("api_listen", o.api_listen, has_tls), &problems);
  if (!problems.empty() && !o.tls.empty() && !has_tls) {
    problems.push_back("tls_mode = \"" + o.tls.mode +
                       "\" accepts plaintext: keep loopback addresses until it is \"require\"");
  }
  for (const auto& problem : tls::CheckTlsFiles(o.tls, tls::Side::kServer))
    problems.push_back(problem);
  return problems;
}

}  // namespace assent
