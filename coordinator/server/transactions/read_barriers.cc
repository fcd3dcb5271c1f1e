#include "coordinator/server/transactions/read_barriers.h"

#include <algorithm>
#include <utility>

namespace assent::coordinator {

namespace {

// No commit is delayed for a branch that takes longer.
constexpr std::chrono::milliseconds kSlowBranch{400};
constexpr std::chrono::milliseconds kObstacleRecheck{20};
// Barriers take at most a fifth of the time, unless a single one is very long.
constexpr int kPauseFactor = 4;
constexpr std::chrono::seconds kBarrierPauseMax{2};
constexpr size_t kReadersMax = 10'000;

}  // namespace

void ReadBarriers::Add(CommitBarrier::Work work) {
  if (waiting_.size() >= kReadersMax) {
    return work.over(
        {.refusal = Refusal{ResourceExhausted(std::to_string(kReadersMax) +
                                              " readers are waiting for a commit barrier: retry"),
                            Reason::kLimit, 100}});
  }
  waiting_.push_back({std::move(work), node_.now()});
}

void ReadBarriers::GoOn() {
  if (waiting_.empty()) return;
  if (!node_.Ready()) return Stop(node_.NotLeading());
  if (barrier_.active() || node_.now() < next_at_) return;
  for (Reader& reader : std::exchange(waiting_, {})) {
    const CommitBarrier::Resources& resources = reader.work.resources;
    const std::string slow = barrier_.FindObstacle(resources, node_.now() - kSlowBranch);
    if (slow.empty()) {
      (MayJoin(reader) ? served_ : waiting_).push_back(std::move(reader));
      continue;
    }
    barrier_.CheckUnreported(resources);
    // Even an old obstacle gets one step, because it may only be unreported.
    const bool old =
        !barrier_.FindObstacle(resources, node_.now() - CommitBarrier::kHeldMax).empty();
    if (node_.now() - reader.since < (old ? kSlowBranch : CommitBarrier::kHeldMax)) {
      waiting_.push_back(std::move(reader));
    } else {
      reader.work.over({.refusal = Refusal{FailedPrecondition(slow)}});
    }
  }
  served_.empty() ? PauseFor(kObstacleRecheck) : Raise();
}

bool ReadBarriers::MayJoin(const Reader& reader) const {
  if (served_.empty()) return true;
  const Reader& first = served_.front();
  return (!first.failed && !reader.failed) || (first.work.resources == reader.work.resources &&
                                               first.work.snapshot == reader.work.snapshot);
}

void ReadBarriers::LimitStep() {
  step_timer_ = node_.timers().Add(node_.now() + kSlowBranch, [this] { barrier_.TimeIsUp(); });
}

void ReadBarriers::Raise() {
  CommitBarrier::Work work{.at_rest = std::bind_front(&ReadBarriers::AtRest, this),
                           .over = std::bind_front(&ReadBarriers::Over, this)};
  for (const Reader& reader : served_)
    work.resources.insert(reader.work.resources.begin(), reader.work.resources.end());
  at_rest_ = false;
  work.snapshot = std::ranges::any_of(served_, [](const Reader& one) { return one.work.snapshot; });
  LimitStep();
  barrier_.Begin(std::move(work));
  barrier_.GoOn();
}

void ReadBarriers::AtRest(const std::function<void()>& done) {
  at_rest_ = true;
  node_.timers().Cancel(std::exchange(step_timer_, std::nullopt));
  // A query has to log in first, and its caller does not retry.
  if (std::ranges::all_of(served_, [](const Reader& one) { return one.work.snapshot; }))
    LimitStep();
  const auto left = std::make_shared<size_t>(served_.size());
  for (const Reader& reader : served_) {
    reader.work.at_rest([left, done] {
      if (--*left == 0) done();
    });
  }
}

void ReadBarriers::Over(const CommitBarrier::Over& over) {
  node_.timers().Cancel(std::exchange(step_timer_, std::nullopt));
  const Duration pause = std::min<Duration>(over.held * kPauseFactor, kBarrierPauseMax);
  PauseFor(over.refusal ? std::max<Duration>(pause, kObstacleRecheck) : pause);
  for (Reader& reader : std::exchange(served_, {})) {
    if (!at_rest_ && (!reader.failed || node_.now() < reader.since + CommitBarrier::kHeldMax)) {
      reader.failed = true;
      waiting_.push_back(std::move(reader));
    } else {
      reader.work.over(over);
    }
  }
}

void ReadBarriers::PauseFor(Duration pause) {
  next_at_ = node_.now() + pause;
  node_.timers().Add(next_at_, [] {});  // For GoOn.
}

void ReadBarriers::Stop(const Refusal& why) {
  for (const Reader& reader : std::exchange(waiting_, {})) reader.work.over({.refusal = why});
}

}  // namespace assent::coordinator
