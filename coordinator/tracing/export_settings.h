// Combines the otlp_* options with the environment variables of the OpenTelemetry specification.
#pragma once

#include <cstdlib>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "coordinator/tracing/span_exporter.h"
#include "coordinator/tracing/tracing_options.h"

namespace assent::coordinator {

struct ExportSettings {
  SpanExporterOptions exporter;  // An empty endpoint means that tracing is off.
  // Errors in the options. They prevent the start.
  std::vector<std::string> problems;
  // Variables that are ignored, and why. A platform may set them for every process, so they never
  // prevent the start.
  std::vector<std::string> warnings;
};

using GetVariable = std::function<const char*(const char*)>;

// `resource` holds the default attributes. Reads the files that the settings name.
ExportSettings ResolveExportSettings(const TracingOptions& options, ResourceAttributes resource,
                                     const GetVariable& get = std::getenv);

// Logs the warnings and starts the exporter. Returns null if tracing is off.
Result<std::unique_ptr<SpanExporter>> StartTracing(const TracingOptions& options,
                                                   ResourceAttributes resource,
                                                   SpanMetrics& metrics);

}  // namespace assent::coordinator
