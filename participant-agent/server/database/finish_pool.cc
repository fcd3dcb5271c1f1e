#include "participant-agent/server/database/finish_pool.h"

#include <algorithm>
#include <utility>

#include "base/failpoint.h"
#include "participant-agent/core/retry_pause.h"

namespace assent::agent {
namespace {

// The batch size for the backlog while new branches arrive.
constexpr size_t kBesideNew = 2;
// After a whole backlog batch fails, the next most likely fails too, so the backlog pauses. It does
// so only briefly every few seconds, so that stuck branches do not delay the others.
constexpr std::chrono::milliseconds kAfterInVain{25};
constexpr std::chrono::milliseconds kInVainAtMost{200};
constexpr std::chrono::seconds kInVainEvery{10};

bool Behind(const std::variant<FinishInPool, ReachDatabase>& action) {
  const auto* finish = std::get_if<FinishInPool>(&action);
  return finish != nullptr && finish->behind.has_value();
}

}  // namespace

FinishPool::FinishPool(adapters::ResourceManager& manager, EventInbox& driver, size_t sessions,
                       Duration yield_for)
    : manager_(manager), driver_(driver), yield_for_(yield_for) {
  for (size_t i = 0; i < sessions; ++i) threads_.emplace_back([this] { Run(); });
}

FinishPool::~FinishPool() {
  Stop();
  for (std::thread& thread : threads_) thread.join();
}

void FinishPool::Stop() {
  MutexLock lock(mutex_);
  stopping_ = true;
  changed_.NotifyAll();
}

void FinishPool::Post(const Gid& gid, const FinishInPool& action,
                      std::optional<adapters::AppHeldBranch> app) {
  Post({.due = DueOf(action),
        .gid = gid,
        .action = action,
        .app = std::move(app),
        .place = action.behind.value_or(0)});
}

// Backlog tasks are due immediately, regardless of when they were posted.
MonotonicTime FinishPool::DueOf(const FinishInPool& action) {
  const Duration wait = BackOff(action.attempt, action.slowly);
  const bool at_once = action.behind && wait <= Duration::zero();
  return at_once ? MonotonicTime{} : std::chrono::steady_clock::now() + wait;
}

void FinishPool::Post(const Gid& gid, const ReachDatabase& action) {
  Post({.due = std::chrono::steady_clock::now() + BackOff(action.attempt, action.slowly),
        .gid = gid,
        .action = action,
        .app = {},
        .place = 0});
}

void FinishPool::MakeWay() {
  MutexLock lock(mutex_);
  last_new_ = std::chrono::steady_clock::now();
}

bool FinishPool::WorksOffBacklog() {
  const bool ended = has_ended_.exchange(false);
  const bool lost = has_lost_session_.exchange(false);
  return ended && !lost && waiting() >= kBacklog;
}

void FinishPool::Post(Task task) {
  const bool behind = Behind(task.action);
  {
    MutexLock lock(mutex_);
    // A backlog task also checks that the database is reachable before it is retried.
    if (!behind && std::holds_alternative<FinishInPool>(task.action))
      last_new_ = std::chrono::steady_clock::now();
    (behind ? behind_ : new_).push(std::move(task));
    waiting_.store(new_.size() + behind_.size(), std::memory_order_relaxed);
  }
  changed_.NotifyOne();
}

MonotonicTime FinishPool::BehindFrom(MonotonicTime now) const {
  const MonotonicTime quiet = last_new_ + yield_for_;
  return now < quiet && ending_behind_ > 0 ? quiet : std::max(behind_.top().due, in_vain_until_);
}

FinishPool::Queue* FinishPool::Due(MonotonicTime now, MonotonicTime* next) {
  const MonotonicTime news = new_.empty() ? MonotonicTime::max() : new_.top().due;
  const MonotonicTime old = behind_.empty() ? MonotonicTime::max() : BehindFrom(now);
  *next = std::min(news, old);
  if (*next > now) return nullptr;
  const bool behind = old <= now && (news > now || behind_is_next_);
  behind_is_next_ = !behind;
  return behind ? &behind_ : &new_;
}

void FinishPool::Run() {
  Session session;
  while (true) {
    const std::vector<Task> tasks = TakeDue(session);
    if (tasks.empty()) return;
    const bool any = Perform(tasks, session);
    Ended(tasks, any);
  }
}

std::vector<FinishPool::Task> FinishPool::TakeDue(const Session& session) {
  MutexLock lock(mutex_);
  Queue* queue = nullptr;
  MonotonicTime next;
  while (!stopping_ && (queue = Due(std::chrono::steady_clock::now(), &next)) == nullptr) {
    if (next == MonotonicTime::max()) {
      changed_.Wait(mutex_);
    } else {
      changed_.WaitUntil(mutex_, next);
    }
  }
  std::vector<Task> taken;
  if (stopping_) return taken;
  const MonotonicTime now = std::chrono::steady_clock::now();
  // Leave tasks for the other threads, and keep the wait short for new tasks.
  size_t share = 1 + (queue->size() - 1) / threads_.size();
  if (queue == &behind_ && now - last_new_ < yield_for_) share = std::min(share, kBesideNew);
  const size_t most = session == nullptr ? 1 : std::min(session->BatchSizeMax(), share);
  do {
    taken.push_back(queue->top());
    queue->pop();
  } while (taken.size() < most && std::holds_alternative<FinishInPool>(taken.back().action) &&
           queue->top().due <= now && std::holds_alternative<FinishInPool>(queue->top().action));
  waiting_.store(new_.size() + behind_.size(), std::memory_order_relaxed);
  if (queue == &behind_) ++ending_behind_;
  return taken;
}

void FinishPool::Ended(const std::vector<Task>& tasks, bool any) {
  if (!Behind(tasks.front().action)) return;
  {
    MutexLock lock(mutex_);
    --ending_behind_;
    const MonotonicTime now = std::chrono::steady_clock::now();
    if (!any && tasks.size() > kBesideNew) {
      if (now >= in_vain_since_ + kInVainEvery) in_vain_since_ = now;
      if (now < in_vain_since_ + kInVainAtMost) in_vain_until_ = now + kAfterInVain;
    }
  }
  changed_.NotifyOne();
}

std::optional<FinishAnswered> FinishPool::Reach(Session& session) {
  if (session != nullptr) return std::nullopt;
  auto opened = manager_.OpenFinishSession();
  if (auto* error = std::get_if<adapters::WorkError>(&opened)) {
    return FinishAnswered{.finish = branch::Finish::kTransient,
                          .detail = "database: " + error->detail,
                          .no_effect = true};
  }
  session = std::get<Session>(std::move(opened));
  return std::nullopt;
}

bool FinishPool::Perform(const std::vector<Task>& tasks, Session& session) {
  if (auto unreached = Reach(session)) {
    for (const Task& task : tasks) driver_.Post(FinishDone{.gid = task.gid, .answer = *unreached});
    return false;
  }
  if (std::holds_alternative<ReachDatabase>(tasks.front().action)) {
    driver_.Post(FinishDone{.gid = tasks.front().gid, .answer = DatabaseReached{}});
    return true;
  }
  std::vector<adapters::FinishOrder> orders;
  bool commits = false;
  for (const Task& task : tasks) {
    const auto& finish = std::get<FinishInPool>(task.action);
    const bool commit = finish.decision == Decision::kCommit;
    const bool unnamed = !commit && finish.evidence.empty() && task.app.has_value();
    orders.push_back({.decision = finish.decision,
                      .gid = task.gid,
                      .evidence = unnamed ? session->SessionEvidence(*task.app) : finish.evidence,
                      .journal = finish.word});
    commits = commits || commit;
  }
  if (commits) ASSENT_FAILPOINT("agent.commit.before");
  std::vector<adapters::FinishAnswer> answers = session->FinishAll(orders);
  if (commits) ASSENT_FAILPOINT("agent.commit.after");
  const bool any = std::ranges::any_of(answers, [](const adapters::FinishAnswer& answer) {
    return answer.finish != branch::Finish::kTransient && answer.finish != branch::Finish::kRefused;
  });
  if (any) has_ended_ = true;
  std::vector<Event> done;
  for (size_t i = 0; i < answers.size(); ++i) {
    if (answers[i].session_lost) {
      session.reset();
      has_lost_session_ = true;
    }
    done.emplace_back(FinishDone{.gid = tasks[i].gid,
                                 .answer = FinishAnswered{.finish = answers[i].finish,
                                                          .detail = std::move(answers[i].detail),
                                                          .no_effect = answers[i].no_effect}});
  }
  if (!Behind(tasks.front().action)) {
    for (Event& event : done) driver_.Post(std::move(event));
    return any;
  }
  // Queued tasks must not be delayed by this thread running the driver's events.
  driver_.PostAllAndWake(std::move(done));
  return any;
}

}  // namespace assent::agent
