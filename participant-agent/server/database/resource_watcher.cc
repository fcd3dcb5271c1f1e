#include "participant-agent/server/database/resource_watcher.h"

#include <algorithm>
#include <utility>

#include "participant-agent/server/database/login_gate.h"

namespace assent::agent {
namespace {

// The limit while the database is unreachable. The excess is found in the table later.
constexpr size_t kForgottenMax = 100'000;
constexpr Duration kWitnessesReadEvery = std::chrono::seconds(10);
// A listing costs CPU time per branch and adds no information on queued branches. Up to this many
// consecutive listings are skipped while a backlog is processed.
constexpr int kLeftOutMax = 9;

}  // namespace

ResourceWatcher::ResourceWatcher(std::string resource, adapters::ResourceManager& manager,
                                 EventInbox& driver, LossReview& losses, FinishPool& finishers,
                                 Duration interval)
    : resource_(std::move(resource)),
      manager_(manager),
      driver_(driver),
      losses_(losses),
      finishers_(finishers),
      interval_(interval),
      thread_([this] { Run(); }) {}

ResourceWatcher::~ResourceWatcher() {
  Stop();
  thread_.join();
}

void ResourceWatcher::Stop() {
  MutexLock lock(mutex_);
  stopping_ = true;
  changed_.NotifyAll();
}

void ResourceWatcher::AskAllNow() {
  MutexLock lock(mutex_);
  ask_all_ = true;
  changed_.NotifyAll();
}

void ResourceWatcher::ProbeSoon() {
  MutexLock lock(mutex_);
  probe_due_ = true;
  changed_.NotifyAll();
}

void ResourceWatcher::Forget(const Gid& gid) {
  MutexLock lock(mutex_);
  if (forgotten_.size() < kForgottenMax) forgotten_.push_back(gid);
}

void ResourceWatcher::DeleteWitnesses() {
  std::vector<Gid> forgotten;
  {
    MutexLock lock(mutex_);
    forgotten.swap(forgotten_);
  }
  // Witnesses that cannot be deleted now are found in the table later.
  (void)session_->Forget(forgotten);
}

std::vector<Gid> ResourceWatcher::OldWitnesses(bool ask_all) {
  const MonotonicTime now = std::chrono::steady_clock::now();
  if (!ask_all && now < reads_witnesses_) return {};
  auto stayed = session_->OldWitnesses();
  // There may be more: cleanup must keep up with services that write many rows.
  const bool more = stayed.ok() && !stayed->empty();
  reads_witnesses_ = more ? now : now + kWitnessesReadEvery;
  return more ? *std::move(stayed) : std::vector<Gid>();
}

bool ResourceWatcher::Wait(Duration pause, bool asked_is_enough, bool* ask_all) {
  const MonotonicTime until = std::chrono::steady_clock::now() + pause;
  MutexLock lock(mutex_);
  while (!stopping_ && !probe_due_ && !(ask_all_ && asked_is_enough) &&
         changed_.WaitUntil(mutex_, until)) {
  }
  *ask_all = std::exchange(ask_all_, false);
  return !stopping_;
}

void ResourceWatcher::Run() {
  RetryPause pause;
  bool fit = false;
  bool owed = false;  // A leader's hello is answered once the database is reachable.
  bool ask_all = false;
  Trouble trouble = Trouble::kNone;
  Duration next{};
  int left_out = 0;
  std::string seen_findings;
  do {
    owed = owed || ask_all;
    if (probe_due_.exchange(false)) fit = false;
    if (finishers_.WorksOffBacklog() && fit && !owed && ++left_out <= kLeftOutMax) continue;
    left_out = 0;
    bool reached = true;
    trouble = fit ? Trouble::kNone : Probe(&reached);
    if (reached) {
      // Even if the database cannot accept new branches, it may hold old ones.
      const Trouble listing = List(owed);
      if (listing != Trouble::kNone) trouble = listing;
      owed = owed && listing != Trouble::kNone;
    }
    // Such a server still lists and ends branches, so only a probe reports it.
    if (trouble == Trouble::kNone && session_ && session_->SeenFindings() != seen_findings) {
      seen_findings = session_->SeenFindings();
      trouble = Probe(&reached);
    }
    fit = trouble == Trouble::kNone;
    if (fit) pause.Reset();
    next = fit ? interval_ : pause.After(trouble);
    if (trouble == Trouble::kAway) next = std::min(next, interval_);
  } while (Wait(next, trouble != Trouble::kRefused, &ask_all));
}

Trouble ResourceWatcher::Unreachable(Trouble trouble, std::string detail, bool standby) {
  session_.reset();
  driver_.Post(ResourceUnreachable{.resource = resource_,
                                   .refused = trouble == Trouble::kRefused,
                                   .detail = std::move(detail),
                                   .standby = standby});
  return trouble;
}

Trouble ResourceWatcher::Probe(bool* reached) {
  auto report = manager_.Probe();
  *reached = report.ok();
  if (!report.ok()) return Unreachable(TroubleOf(report.status()), report.status().message());
  // A standby's other findings say nothing about the next primary. The resource also stays
  // announced: withdrawing it would reset the links that all resources share.
  for (const adapters::Finding& finding : report->findings) {
    if (!finding.transient) continue;
    *reached = false;
    return Unreachable(Trouble::kAway,
                       "the server is not the primary (" + finding.name + " is " + finding.value +
                           "): " + finding.remedy,
                       /*standby=*/true);
  }
  const bool unfit = std::any_of(report->findings.begin(), report->findings.end(),
                                 [](const adapters::Finding& finding) { return finding.fatal; });
  driver_.Post(ResourceProbed{.resource = resource_, .report = *std::move(report)});
  return unfit ? Trouble::kRefused : Trouble::kNone;
}

Trouble ResourceWatcher::List(bool ask_all) {
  if (session_ == nullptr) {
    auto opened = manager_.OpenFinishSession();
    if (auto* error = std::get_if<adapters::WorkError>(&opened)) {
      return Unreachable(TroubleOf(error->cause), error->detail);
    }
    session_ = std::get<std::unique_ptr<adapters::FinishSession>>(std::move(opened));
    review_due_ = true;
  }
  const MonotonicTime began = std::chrono::steady_clock::now();
  auto listed = session_->Recover();
  if (!listed.ok()) return Unreachable(TroubleOf(listed.status()), listed.status().message());
  driver_.Post(ResourceListed{.resource = resource_,
                              .listed = *std::move(listed),
                              .began = began,
                              .ask_all = ask_all,
                              .unforgotten = OldWitnesses(ask_all)});
  DeleteWitnesses();
  if (std::exchange(review_due_, false)) losses_.LookSoon();
  return Trouble::kNone;
}

}  // namespace assent::agent
