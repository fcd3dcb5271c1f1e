#include "participant-agent/server/driver/resources.h"

#include <algorithm>
#include <utility>

#include "participant-agent/server/state/refusals.h"

namespace assent::agent {

void Resources::Configure(std::vector<ResourceOptions> configured) {
  for (const ResourceOptions& before : std::exchange(configured_, std::move(configured))) {
    const bool in_use = resources_.contains(before.name) || closing_.contains(before.name);
    if (!in_use && !IsConfigured(before.name)) metrics_.Remove(before.name);
  }
  for (const ResourceOptions& options : configured_) metrics_.Add(options.name);
  for (auto& [name, resource] : resources_) {
    const auto now = std::ranges::find(configured_, name, &ResourceOptions::name);
    resource.Configure(now == configured_.end() ? nullptr : &*now);
  }
}

bool Resources::Start() {
  started_ = true;
  const size_t before = resources_.size();
  for (const ResourceOptions& options : configured_) {
    if (resources_.contains(options.name) || closing_.contains(options.name)) continue;
    auto database = factory_(options, journal_.pin()->cluster, metrics_.Of(options.name));
    check_histories_ = database->ChecksHistory();
    resources_.try_emplace(options.name, options, std::move(database),
                           Duration(options_.inquiry_age), log_);
  }
  return resources_.size() > before;
}

std::unique_ptr<Database> Resources::Remove(const std::string& name) {
  const auto removed = resources_.extract(name);
  closing_[removed.key()] = removed.mapped().options().service_of;
  return removed.mapped().TakeDatabase();
}

void Resources::Closed(const std::string& name) {
  closing_.erase(name);
  if (!IsConfigured(name)) metrics_.Remove(name);
}

bool Resources::IsConfigured(const std::string& name) const {
  return std::ranges::count(configured_, name, &ResourceOptions::name) > 0;
}

std::vector<std::string> Resources::Names() const {
  std::vector<std::string> names;
  for (const ResourceOptions& options : configured_) names.push_back(options.name);
  for (const auto& [name, resource] : resources_) {
    if (!IsConfigured(name)) names.push_back(name);
  }
  return names;
}

std::vector<std::string> Resources::Leaving() const {
  std::vector<std::string> names;
  for (const auto& [name, resource] : resources_) {
    if (resource.leaving()) names.push_back(name);
  }
  return names;
}

bool Resources::HasServices(const std::string& name) const {
  return std::ranges::any_of(closing_, [&](const auto& one) { return one.second == name; }) ||
         std::ranges::any_of(
             resources_, [&](const auto& one) { return one.second.options().service_of == name; });
}

void Resources::Stop() {
  // Signal all of them before waiting for any. Their remaining events are discarded.
  for (auto& [name, resource] : resources_) resource.database().Stop();
  for (auto& [name, resource] : resources_) resource.TakeDatabase().reset();
}

bool Resources::AllProbed() const {
  return std::ranges::all_of(resources_,
                             [](const auto& one) { return one.second.report().has_value(); });
}

std::vector<link::ServedResource> Resources::Served() const {
  std::vector<link::ServedResource> served;
  for (const auto& [name, resource] : resources_) {
    if (!resource.accepted()) continue;
    served.push_back(
        {.name = name,
         .kind = std::string(resource.kind().name),
         .identity = resource.report()->identity,
         .server = resource.report()->server,
         .user = resource.options().user,
         .names_database = resource.kind().needs_local_name ? resource.options().database : "",
         .outbox = resource.report()->has_outbox,
         .service = !resource.options().service_of.empty()});
  }
  return served;
}

void Resources::PublishGauges() {
  for (const ResourceOptions& options : configured_) {
    std::optional<CallError> error = WhyNotServed(options.name);
    if (!error.has_value()) error = WhyNotJournaled();
    metrics_.Of(options.name).SetWhyNot(error.has_value() ? error->message : "");
  }
  for (auto& [name, resource] : resources_) resource.PublishGauges(metrics_.Of(name));
}

Resource* Resources::Find(const std::string& name) {
  const auto it = resources_.find(name);
  return it == resources_.end() ? nullptr : &it->second;
}

Resource* Resources::Of(const Gid& gid) {
  if (journal_.pin().has_value() && gid.gtrid.cluster == journal_.pin()->cluster) {
    if (Resource* resource = Find(gid.bqual.resource)) return resource;
  }
  const std::string text = ToString(gid);
  log_.Write(LogLevel::kWarning, "foreign_gid", text, {{"gid", text}});
  return nullptr;
}

std::optional<CallError> Resources::WhyNotServed(const std::string& name) const {
  auto it = resources_.find(name);
  if (it != resources_.end()) return it->second.WhyNotServed(options_.agent_id);
  std::string known;
  for (const ResourceOptions& resource : configured_) {
    if (resource.name == name && started_) {
      return CallError{.code = Code::kUnavailable,
                       .reason = Reason::kDatabase,
                       .message = "resource " + name + " is being replaced: retry",
                       .retry_delay_ms = kRetryLaterMs};
    }
    if (resource.name == name) {
      return CallError{.code = Code::kUnavailable,
                       .reason = Reason::kNotLeader,
                       .message =
                           "no coordinator has been reached since the agent's first start: check "
                           "that assentd is running and that `coordinators` is correct",
                       .retry_delay_ms = kRetryLaterMs};
    }
    known += (known.empty() ? "" : ", ") + resource.name;
  }
  return CallError{
      .code = Code::kNotFound,
      .reason = Reason::kUnknownResource,
      .message = "this agent serves no resource \"" + name + "\"; it serves: " + known};
}

std::optional<CallError> Resources::WhyNotJournaled() const {
  if (journal_.Trouble().empty()) return std::nullopt;
  return LimitReached("agent " + options_.agent_id + " accepts no new branches: it " +
                          journal_.Trouble() +
                          "; free disk space or repair the disk; the agent resumes automatically",
                      kRetryLaterMs);
}

std::optional<CallError> Resources::WhyForeign(const Gid& gid) const {
  if (gid.gtrid.cluster == journal_.pin()->cluster) return std::nullopt;
  return CallError{.code = Code::kFailedPrecondition,
                   .reason = Reason::kForeignGtrid,
                   .message = "gid belongs to cluster " + gid.gtrid.cluster +
                              "; this agent belongs to " + journal_.pin()->cluster};
}

std::optional<CallError> Resources::ReserveSession(const std::string& name, const Gtrid& gtrid,
                                                   const std::string& client) {
  const std::string all =
      std::to_string(options_.sessions_max) + " sessions (sessions_max) of resource " + name;
  switch (shares_.Ask(name, gtrid, client, clock_.Now())) {
    case SessionShares::Answer::kTake:
      break;
    case SessionShares::Answer::kBusy:
      return LimitReached(
          "all " + all + " are in use, or reserved for clients that have fewer; retry",
          kRetrySoonMs);
    case SessionShares::Answer::kTooMany:
      return CallError{.code = Code::kInvalidArgument,
                       .reason = Reason::kLimit,
                       .message = "the transaction has " + std::to_string(options_.sessions_max) +
                                  " branches open on resource " + name +
                                  " and holds all of its sessions (the agent's sessions_max); use "
                                  "the open branches, or raise sessions_max"};
    case SessionShares::Answer::kDeadlock:
      return CallError{.code = Code::kAborted,
                       .reason = Reason::kLimit,
                       .message = "all " + all +
                                  " are held by transactions that, like this one, are waiting for "
                                  "more sessions: roll back and start a new transaction; open "
                                  "fewer branches in a transaction, or raise sessions_max"};
  }
  return std::nullopt;
}

void Resources::ReturnSession(Resource& resource, const Gtrid& gtrid, Session* session) {
  resource.database().Release(session);
  shares_.Give(resource.name(), gtrid);
}

}  // namespace assent::agent
