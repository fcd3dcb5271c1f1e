// The current settings of an agent's destinations and services, with their secrets.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "participant-agent/server/config/options.h"

namespace assent::agent {

struct Receiver {
  DestinationOptions options;  // With the secret.
  bool service = false;

  bool operator==(const Receiver&) const = default;
};

// Call Read from one thread. The other functions are thread-safe, and never wait for a file.
class Receivers {
 public:
  struct Changes {
    std::set<std::string> resources;  // Whose receivers have changed.
    Status error;                     // The first one, even if it was logged before.
  };
  // Takes the tables of `options`, and reads their secrets. If a secret is unreadable or invalid,
  // that is logged, and its receiver stays as it was.
  // A service that `options` lacks stays as long as `is_needed` returns true for it.
  Changes Read(const Options& options, const std::function<bool(const Receiver&)>& is_needed)
      EXCLUDES(mutex_);

  std::vector<Receiver> All() const EXCLUDES(mutex_);
  // The result uses the service's current settings for each try, and must not outlive this object.
  std::unique_ptr<outbox::TryClient> MakeTryClient(const std::string& resource,
                                                   const std::string& service) const;

 private:
  mutable Mutex mutex_;
  std::vector<Receiver> receivers_ GUARDED_BY(mutex_);
  std::set<std::string> logged_;  // The errors of the last Read.
};

}  // namespace assent::agent
