// The otlp_* options of assentd.
#pragma once

#include <string>
#include <vector>

#include "base/config/options.h"
#include "base/tls/files.h"

namespace assent::coordinator {

// An empty value leaves the setting to the OTEL_* environment variables.
struct TracingOptions {
  std::string endpoint{};
  std::string headers_file{};
  tls::TlsFiles tls{};
};

void DescribeTracingOptions(OptionSet& set, TracingOptions& options);

// Every problem, one sentence each. Reads the files and the environment.
std::vector<std::string> CheckTracingOptions(const TracingOptions& options);

}  // namespace assent::coordinator
