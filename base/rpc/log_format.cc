#include "base/rpc/log_format.h"

#include <grpcpp/version_info.h>

#define ASSENT_GRPC_LOGS_WITH_ABSEIL (GRPC_CPP_VERSION_MAJOR > 1 || GRPC_CPP_VERSION_MINOR >= 65)

#if ASSENT_GRPC_LOGS_WITH_ABSEIL
#include <absl/log/globals.h>
#include <absl/log/initialize.h>
#include <absl/log/log_sink.h>
#include <absl/log/log_sink_registry.h>

#include <mutex>
#include <string>
#else
#include <grpc/support/log.h>
#endif

#include "base/log/log.h"
#include "base/log/log_format.h"

namespace assent::rpc {
namespace {

#if ASSENT_GRPC_LOGS_WITH_ABSEIL

class GrpcLogSink final : public absl::LogSink {
 public:
  void Send(const absl::LogEntry& entry) override {
    const absl::LogSeverity severity = entry.log_severity();
    const LogLevel level = severity >= absl::LogSeverity::kError     ? LogLevel::kError
                           : severity == absl::LogSeverity::kWarning ? LogLevel::kWarning
                                                                     : LogLevel::kInfo;
    Log(level, "grpc",
        {{"text", std::string(entry.text_message())},
         {"file", std::string(entry.source_filename())},
         {"line", entry.source_line()}});
  }
};

void RedirectGrpcLog() {
  static std::once_flag once;
  std::call_once(once, [] {
    absl::InitializeLog();  // Until then, Abseil ignores the threshold.
    absl::SetStderrThreshold(absl::LogSeverityAtLeast::kInfinity);
    absl::AddLogSink(new GrpcLogSink);  // Never freed: gRPC's threads may log during exit.
  });
}

#else

void LogLineOfGrpc(gpr_log_func_args* line) {
  const LogLevel level = line->severity == GPR_LOG_SEVERITY_ERROR  ? LogLevel::kError
                         : line->severity == GPR_LOG_SEVERITY_INFO ? LogLevel::kInfo
                                                                   : LogLevel::kDebug;
  Log(level, "grpc", {{"text", line->message}, {"file", line->file}, {"line", line->line}});
}

void RedirectGrpcLog() { gpr_set_log_function(LogLineOfGrpc); }

#endif

}  // namespace

void UseLogFormat(std::string_view name) {
  if (name != "json") return;
  SetLogFormat(LogFormat::kJson);
  RedirectGrpcLog();
}

}  // namespace assent::rpc
