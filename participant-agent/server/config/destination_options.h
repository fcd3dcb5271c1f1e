// The [[destination]] and [[service]] tables of assent-agent.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/config/options.h"
#include "base/status.h"
#include "outbox/destinations/destination.h"

namespace assent::agent {

struct Options;

// Either table. A service is a webhook that receives tries, and has one resource.
struct DestinationOptions {
  outbox::DestinationSettings settings;  // Without the secret.
  std::string resource;
  std::string secret_file;
  std::string secret_env;
  std::string previous_secret_file;
  std::string authorization_file;
  uint32_t message_bytes_max = 512 << 10;
  uint32_t attempts_max = 0;

  bool operator==(const DestinationOptions&) const = default;
};

void AddDestinationOptions(OptionSet& set, Options* options);

// The settings with their secret. Errors are those of ReadPassword.
Result<outbox::DestinationSettings> ReadSettings(const DestinationOptions& destination);

// Adds a resource for each service: a copy of the resource that keeps its tries.
Options WithServiceResources(Options options);

}  // namespace assent::agent
