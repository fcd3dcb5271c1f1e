// The outbox and inbox of one resource: its deliveries, its seal sweeper, and a thread for upkeep
// and operators' commands. Without those tables it opens no session.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/inbox.h"
#include "outbox/relay/seal_sweeper.h"
#include "outbox/relay/upkeep.h"
#include "participant-agent/server/config/options.h"
#include "participant-agent/server/state/outbox.h"

namespace assent::agent {

class OutboxThreads final : public Outbox {
 public:
  // `probe_soon` makes the agent probe the database again. `tries` is null unless the resource is a
  // service. The references must outlive it.
  OutboxThreads(const Options& options, const outbox::Database& database,
                std::vector<outbox::Delivery::Route> routes, outbox::AcceptedServer& accepted,
                outbox::SentTries* tries, EventInbox& driver, std::function<void()> probe_soon);
  ~OutboxThreads() override;

  void Probed(const adapters::ProbeReport& report) override;
  void Accepted(const std::string& run) override;
  void Decided(const Gtrid& gtrid, bool commits) override;
  void Take(const link::SealAnswer& answer, uint32_t group, uint32_t groups) override {
    leaders_.Take(answer, group, groups);
  }
  void Run(CoordinatorLink* from, const link::OutboxCommand& command) override;
  bool OwesServices() const override;
  void Stop() override;

 private:
  struct Task {
    CoordinatorLink* from = nullptr;
    link::OutboxCommand command;
  };

  void Serve();
  std::string Tend();
  std::string TendOutbox(MonotonicTime now);
  void Perform(const Task& task);
  Result<std::string> List(const std::string& encoded);
  Result<std::string> Manage(const std::string& encoded);
  Status NoOutbox() const;
  outbox::Delivery* Find(const std::string& destination);

  const outbox::Database database_;
  outbox::AcceptedServer& accepted_;
  outbox::SentTries* const tries_;
  EventInbox& driver_;
  const std::function<void()> probe_soon_;
  std::atomic<bool> probed_ = false;
  std::atomic<bool> has_outbox_ = false;
  std::atomic<bool> has_inbox_ = false;
  outbox::Leaders leaders_;
  outbox::Upkeep::Deliveries deliveries_;
  outbox::SealSweeper sweeper_;
  // Of the thread below.
  outbox::StoreHandle store_;
  outbox::Upkeep upkeep_;
  bool started_ = false;
  std::optional<MonotonicTime> probe_at_;
  Inbox<Task> tasks_;
  std::thread thread_;
};

}  // namespace assent::agent
