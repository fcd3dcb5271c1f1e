#include "participant-agent/server/config/passwords.h"

#include <utility>

#include "base/log/log.h"

namespace assent::agent {

adapters::Password Passwords::Of(const std::string& resource) const {
  MutexLock lock(mutex_);
  return logins_.at(resource).password;
}

void Passwords::Renew() {
  for (auto& [name, login] : logins_) {
    if (!login.configured) continue;
    Result<std::string> text = ReadPassword(login.source);
    const std::string error = text.ok() ? "" : text.status().message();
    if (std::exchange(login.error, error) != error && !text.ok()) {
      LogError("password_not_read", {{"resource", name}, {"error", error}});
    }
    if (!text.ok() || login.password.Get() == *text) continue;
    login.password.Renew(*std::move(text));
    LogInfo("password_renewed", {{"resource", name}});
  }
}

void Passwords::Reload(const std::vector<ResourceOptions>& resources) {
  for (auto& [name, login] : logins_) login.configured = false;
  for (const ResourceOptions& resource : resources) {
    const auto known = logins_.find(resource.name);
    if (known != logins_.end() && AreEqualButForPassword(known->second.source, resource)) {
      known->second.source = resource;
      known->second.configured = true;
      continue;
    }
    // A removed resource with this name may still have sessions, which keep their own password.
    const Result<std::string> text = ReadPassword(resource);
    MutexLock lock(mutex_);
    logins_[resource.name] = {.source = resource, .password = text.ok() ? *text : ""};
  }
  Renew();
}

}  // namespace assent::agent
