#include "participant-agent/server/database/database_threads.h"

#include <utility>

namespace assent::agent {

DatabaseThreads::DatabaseThreads(const Options& options, const std::string& resource,
                                 std::unique_ptr<adapters::ResourceManager> manager,
                                 EventInbox& driver, ResultMemory& memory,
                                 OutboxFactory start_outbox)
    : manager_(std::move(manager)),
      sessions_(*manager_, driver, memory, options.sessions_max),
      finishers_(*manager_, driver, options.finish_sessions),
      lookup_worker_(resource, *manager_, driver),
      locks_(resource, *manager_, driver),
      reaper_(resource, *manager_, driver),
      inspector_(*manager_, driver),
      desk_(*manager_, driver),
      guard_(*manager_, driver),
      history_(*manager_, driver),
      losses_(resource, *manager_, driver),
      address_(*manager_, Duration(options.address_check_interval)),
      watcher_(resource, *manager_, driver, losses_, finishers_,
               Duration(options.recovery_scan_interval)),
      start_outbox_(std::move(start_outbox)),
      outbox_(start_outbox_(*manager_, [this] { ProbeSoon(); })) {}

// The two overlap like the outboxes of two agents.
void DatabaseThreads::RenewOutbox() {
  outbox_->Stop();
  replaced_outboxes_.Dispose(
      std::exchange(outbox_, start_outbox_(*manager_, [this] { ProbeSoon(); })));
}

void DatabaseThreads::Stop() {
  outbox_->Stop();
  watcher_.Stop();
  address_.Stop();
  history_.Stop();
  losses_.Stop();
  finishers_.Stop();
  lookup_worker_.Stop();
  locks_.Stop();
  reaper_.Stop();
  inspector_.Stop();
  desk_.Stop();
  guard_.Stop();
  sessions_.Stop();
}

}  // namespace assent::agent
