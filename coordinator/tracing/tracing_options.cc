#include "coordinator/tracing/tracing_options.h"

#include "coordinator/tracing/export_settings.h"

namespace assent::coordinator {

void DescribeTracingOptions(OptionSet& set, TracingOptions& options) {
  set.Add(
      "otlp_endpoint", &options.endpoint,
      "OpenTelemetry collector that receives the spans of each finished transaction (OTLP over "
      "HTTP, docs/operations/tracing.md), such as http://127.0.0.1:4318. A remote collector needs "
      "https://. Empty: OTEL_EXPORTER_OTLP_ENDPOINT, or no tracing.");
  set.Add("otlp_headers_file", &options.headers_file,
          "Private file with HTTP headers for the collector, one \"Name: value\" per line.");
  set.Add("otlp_tls_ca_file", &options.tls.ca_file,
          "PEM file with the CA certificates that verify the collector. Empty: the system trust "
          "store.");
  set.Add("otlp_tls_cert_file", &options.tls.cert_file,
          "PEM file with the client certificate for the collector, followed by its intermediates.");
  set.Add("otlp_tls_key_file", &options.tls.key_file,
          "PEM file with the private key of otlp_tls_cert_file.");
}

std::vector<std::string> CheckTracingOptions(const TracingOptions& options) {
  return ResolveExportSettings(options, {}).problems;
}

}  // namespace assent::coordinator
