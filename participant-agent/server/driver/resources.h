// The agent's resources by name, and the allocation of their sessions to transactions.
#pragma once

#include <functional>
#include <map>

#include "participant-agent/core/session_shares.h"
#include "participant-agent/server/driver/resource.h"

namespace assent::agent {

// Connects to the database of a resource, for gids of `cluster`. Must not return null.
using DatabaseFactory = std::function<std::unique_ptr<Database>(
    const ResourceOptions& resource, const std::string& cluster, ResourceMetrics& metrics)>;

class Resources {
 public:
  Resources(const Options& options, Journal& journal, const Clock& clock, DedupLog& log,
            AgentMetrics& metrics, DatabaseFactory factory)
      : options_(options),
        journal_(journal),
        clock_(clock),
        log_(log),
        metrics_(metrics),
        factory_(std::move(factory)),
        shares_(options.sessions_max, options.session_reservation) {
    Configure(options.resources);
  }

  // A resource that is not among these starts leaving. Call Start for the new ones.
  void Configure(std::vector<ResourceOptions> configured);
  // Requires a pinned cluster. There are no resources before the first call. Returns whether it has
  // started one.
  bool Start();
  // Removes a leaving resource. Its name is not started again before Closed.
  std::unique_ptr<Database> Remove(const std::string& name);
  void Closed(const std::string& name);
  void Stop();
  bool started() const { return started_; }
  bool AllProbed() const;
  bool CheckHistories() const { return check_histories_; }
  // The configured and the leaving resources.
  std::vector<std::string> Names() const;
  std::vector<std::string> Leaving() const;
  // Whether a service may still record tries in this resource.
  bool HasServices(const std::string& name) const;
  std::vector<link::ServedResource> Served() const;
  void PublishGauges();

  std::map<std::string, Resource>& all() { return resources_; }
  Resource& At(const std::string& name) { return resources_.at(name); }
  Resource* Find(const std::string& name);
  // Logs and returns null if the gid belongs to another cluster or resource.
  Resource* Of(const Gid& gid);

  std::optional<CallError> WhyNotServed(const std::string& name) const;
  std::optional<CallError> WhyNotJournaled() const;
  std::optional<CallError> WhyForeign(const Gid& gid) const;
  // Reserves a session for the transaction, or returns why none is available.
  std::optional<CallError> ReserveSession(const std::string& name, const Gtrid& gtrid,
                                          const std::string& client);
  void ReturnSession(Resource& resource, const Gtrid& gtrid, Session* session);

 private:
  bool IsConfigured(const std::string& name) const;

  const Options& options_;
  Journal& journal_;
  const Clock& clock_;
  DedupLog& log_;
  AgentMetrics& metrics_;
  const DatabaseFactory factory_;
  SessionShares shares_;
  std::vector<ResourceOptions> configured_;
  std::map<std::string, Resource> resources_;
  std::map<std::string, std::string> closing_;  // ResourceOptions::service_of, by name.
  bool started_ = false;
  bool check_histories_ = false;
};

}  // namespace assent::agent
