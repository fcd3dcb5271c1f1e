// The options that assentd and assent-agent share.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/config/options.h"
#include "base/status.h"
#include "base/tls/files.h"

namespace assent {

struct CommonOptions {
  std::string listen;
  std::string http_listen;
  std::chrono::milliseconds http_idle_timeout{2'000};
  std::string api_listen{};  // Empty: no HTTP API.
  bool bare_error_details = false;
  bool direct_connections = true;
  tls::TlsFiles tls{};
  std::string log_level = "info";
  std::string log_format = "text";
};

// Adds all but `listen`, which each server describes itself. `api_example` is shown in the help.
void AddCommonOptions(OptionSet& set, CommonOptions& options, const std::string& api_example);

// Checks the three listen addresses and the TLS files.
std::vector<std::string> CheckCommonOptions(const CommonOptions& options);

// Appends the message of `status` unless it is OK.
inline void AddProblem(const Status& status, std::vector<std::string>* problems) {
  if (!status.ok()) problems->push_back(status.message());
}

}  // namespace assent
