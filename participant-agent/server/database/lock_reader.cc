#include "participant-agent/server/database/lock_reader.h"

#include <utility>
#include <vector>

#include "base/log/log.h"

namespace assent::agent {

LockReader::LockReader(std::string resource, adapters::ResourceManager& manager, EventInbox& driver)
    : resource_(std::move(resource)),
      driver_(driver),
      session_(manager),
      tasks_(kTasksMax, [this] { Run(); }) {}

void LockReader::Run() {
  while (true) {
    const std::vector<Task> tasks =
        session_.open() ? tasks_.DrainUntil(std::chrono::steady_clock::now() + kIdle)
                        : tasks_.Drain();
    if (tasks_.closed()) return;
    if (tasks.empty()) session_.Close();
    for (const Task& task : tasks) {
      std::visit([this](const auto& one) { Perform(one); }, task);
    }
  }
}

void LockReader::Perform(const LookTask&) {
  LocksRead read{
      .resource = resource_,
      .waits = session_.With([](adapters::FinishSession& session) { return session.LockWaits(); })};
  if (read.waits.ok() && !read.waits->empty()) {
    auto listed = session_.With([](adapters::FinishSession& session) { return session.Recover(); });
    if (listed.ok()) read.prepared = *std::move(listed);
  }
  driver_.Post(std::move(read));
}

void LockReader::Perform(const branch::LockWait& wait) {
  const Status ended =
      session_.With([&](adapters::FinishSession& session) { return session.EndWait(wait); });
  const bool known = ended.message() == refused_;
  refused_ = ended.message();
  if (ended.ok() || known) return;
  LogWarning("wait_not_ended",
             {{"resource", resource_}, {"session", wait.session}, {"error", ended.message()}});
}

}  // namespace assent::agent
