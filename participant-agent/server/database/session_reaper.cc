#include "participant-agent/server/database/session_reaper.h"

#include <utility>

#include "base/log/log.h"

namespace assent::agent {

SessionReaper::SessionReaper(std::string resource, adapters::ResourceManager& manager,
                             EventInbox& driver)
    : resource_(std::move(resource)),
      driver_(driver),
      session_(manager),
      tasks_(kTasksMax, [this] { Run(); }) {}

void SessionReaper::Run() {
  while (!tasks_.closed()) {
    for (const Task& task : tasks_.Drain()) {
      if (tasks_.closed()) return;
      std::visit([this](const auto& one) { Perform(one); }, task);
    }
    session_.Close();  // Tasks are rare, and a new session has the user's current privileges.
  }
}

void SessionReaper::Perform(const std::vector<adapters::AppHeldBranch>& suspects) {
  auto sessions =
      session_.With([&](adapters::FinishSession& own) { return own.OpenSessions(suspects); });
  driver_.Post(SessionsRead{resource_, std::move(sessions), std::exchange(failures_, {})});
}

void SessionReaper::Perform(const std::vector<branch::OpenSession>& sessions) {
  auto before = std::exchange(ended_, {});
  for (const branch::OpenSession& one : sessions) {
    const Result<bool> ended =
        session_.With([&](adapters::FinishSession& own) { return own.EndSession(one); });
    if (tasks_.closed()) return;
    if (!ended.ok()) {
      failures_[one.id] = ended.status().message();
      if (ended.status().code() == Code::kUnavailable) return;
    } else if (*ended) {
      const std::pair key(one.id, one.transaction);
      ended_[key] = before[key] + 1;
      if (before[key] > 1)
        failures_[one.id] =
            "session " + one.id +
            " was told to end, but has not; it may be rolling back: check the server's log";
      if (before[key] > 0) continue;
      LogWarning(
          "session_ended",
          {{"resource", resource_}, {"session", one.id}, {"reason", "its transaction is aborted"}});
    }
  }
}

}  // namespace assent::agent
