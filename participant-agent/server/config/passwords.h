// The current passwords of an agent's resources.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "adapters/common/password.h"
#include "base/mutex.h"
#include "participant-agent/server/config/options.h"

namespace assent::agent {

// Of() is thread-safe, and never waits for a file. Call the other functions from one thread.
class Passwords {
 public:
  explicit Passwords(const std::vector<ResourceOptions>& resources) { Reload(resources); }

  // Of a resource that has ever been configured. Its copies follow every renewal.
  adapters::Password Of(const std::string& resource) const EXCLUDES(mutex_);
  // Reads the files again. If one is unreadable, its last password stays in use.
  void Renew();
  // Takes the sources from a reloaded configuration, and renews the passwords.
  void Reload(const std::vector<ResourceOptions>& resources) EXCLUDES(mutex_);

 private:
  struct Login {
    ResourceOptions source;
    adapters::Password password{};
    std::string error{};  // The last one that was logged.
    bool configured = true;
  };

  mutable Mutex mutex_;  // Held for Of(), and to add or replace a login.
  std::map<std::string, Login> logins_;
};

}  // namespace assent::agent
