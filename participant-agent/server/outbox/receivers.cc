#include "participant-agent/server/outbox/receivers.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/log/log.h"

namespace assent::agent {
namespace {

class CurrentTryClient final : public outbox::TryClient {
 public:
  CurrentTryClient(const Receivers& receivers, std::string resource, std::string service)
      : receivers_(receivers), resource_(std::move(resource)), service_(std::move(service)) {}

  Result<Response> Post(const outbox::Message& message) override {
    for (const Receiver& one : receivers_.All()) {
      if (one.options.resource != resource_ || one.options.settings.name != service_) continue;
      if (one.options.settings == settings_) break;
      settings_ = one.options.settings;
      MutexLock lock(mutex_);
      client_ = outbox::MakeTryClient(settings_);
    }
    if (client_ == nullptr) return Unavailable("its secret can't be read: see the agent's log");
    return client_->Post(message);
  }

  void Cancel() override {
    MutexLock lock(mutex_);
    if (client_ != nullptr) client_->Cancel();
  }

 private:
  const Receivers& receivers_;
  const std::string resource_;
  const std::string service_;
  outbox::DestinationSettings settings_;
  Mutex mutex_;  // Held to replace or to cancel the client.
  std::unique_ptr<outbox::TryClient> client_;
};

Result<Receiver> WithSecret(Receiver receiver) {
  Result<outbox::DestinationSettings> settings = ReadSettings(receiver.options);
  if (!settings.ok()) return settings.status();
  const std::vector<std::string> problems = outbox::Validate(*settings);
  if (!problems.empty()) return InvalidArgument(problems.front());
  receiver.options.settings = *std::move(settings);
  return receiver;
}

void AddResourcesOfMissing(const std::vector<Receiver>& wanted, const std::vector<Receiver>& among,
                           std::set<std::string>* resources) {
  for (const Receiver& one : wanted) {
    if (std::ranges::count(among, one) == 0) resources->insert(one.options.resource);
  }
}

}  // namespace

Receivers::Changes Receivers::Read(const Options& options,
                                   const std::function<bool(const Receiver&)>& is_needed) {
  const std::vector<Receiver> before = All();
  std::vector<Receiver> now;
  Changes changes;
  const std::set<std::string> logged = std::exchange(logged_, {});
  for (const bool service : {false, true}) {
    for (const DestinationOptions& table : service ? options.services : options.destinations) {
      Result<Receiver> read = WithSecret({table, service});
      if (read.ok()) {
        now.push_back(*std::move(read));
        continue;
      }
      const std::string& name = table.settings.name;
      const std::string& error = read.status().message();
      if (changes.error.ok()) changes.error = read.status();
      if (logged_.insert(name + error).second && !logged.contains(name + error))
        LogError("secret_not_read", {{"destination", name}, {"error", error}});
      std::ranges::copy_if(before, std::back_inserter(now), [&](const Receiver& one) {
        return one.service == service && one.options.resource == table.resource &&
               one.options.settings.name == name;
      });
    }
  }
  for (const Receiver& old : before) {
    const bool replaced = std::ranges::any_of(now, [&](const Receiver& one) {
      return one.options.resource == old.options.resource &&
             one.options.settings.name == old.options.settings.name;
    });
    if (old.service && !replaced && is_needed(old)) now.push_back(old);
  }
  AddResourcesOfMissing(now, before, &changes.resources);
  AddResourcesOfMissing(before, now, &changes.resources);
  MutexLock lock(mutex_);
  receivers_ = std::move(now);
  return changes;
}

std::vector<Receiver> Receivers::All() const {
  MutexLock lock(mutex_);
  return receivers_;
}

std::unique_ptr<outbox::TryClient> Receivers::MakeTryClient(const std::string& resource,
                                                            const std::string& service) const {
  return std::make_unique<CurrentTryClient>(*this, resource, service);
}

}  // namespace assent::agent
