#include "coordinator/server/history/history_keeper.h"

#include <algorithm>

#include "base/log/log.h"

namespace assent::coordinator {
namespace {

// After all coordinators have restarted, the agent of the resource's server may connect last.
constexpr std::chrono::seconds kOtherAgentsConnect{2};
constexpr std::chrono::milliseconds kWhenCheckedTimeout{500};

// A branch that was still prepared may have been rolled back after the generation's check.
bool MayBeOutdated(const FinishReported& report) {
  return report.state == BranchState::kHazard ||
         (report.state == BranchState::kHeuristicRollback && report.unlisted);
}

void LogHistoryChange(const HistoryChange& change) {
  if (change.kind == HistoryChange::Kind::kGeneration) {
    LogInfo("generation_started", {{"resource", change.resource},
                                   {"generation", change.generation.number},
                                   {"identity", change.generation.identity},
                                   {"server", change.generation.server}});
  }
  if (change.loss.empty()) return;
  LogError(change.loss.proven ? "commits_lost" : "commits_unproven",
           {{"resource", change.resource},
            {"cause", change.loss.cause},
            {"remedy", "assentctl resource torn " + change.resource}});
}

}  // namespace

void HistoryKeeper::LinkOpened(AgentRegistry::Link& link) {
  if (!active_ || !link.hello.checks_history) return;
  for (const std::string& name : link.hello.configured) {
    if (!IsResourceName(name)) continue;
    // The answer to an earlier watch, or an earlier process, must not match a request.
    if (!watched_.contains(name)) {
      watched_.emplace(name, Watched{HistoryWatch(name, (node_.limits().draw() >> 2) + 1)});
    }
    Change(name)->Add(link.id);
    node_.agents().SetStanding(link, name, {Standing::kUnchecked, ""});
    unchecked_.insert(name);
  }
}

void HistoryKeeper::LinkClosed(const AgentHello& hello) {
  for (const std::string& name : hello.configured) Change(name);
}

void HistoryKeeper::Recheck(LinkId link, const std::string& resource) {
  HistoryWatch* watch = Change(resource);
  if (watch == nullptr) return;
  watch->Recheck(link);
  Publish(resource, watched_.at(resource));
}

void HistoryKeeper::Take(LinkId link, history::Report report) {
  if (HistoryWatch* watch = Change(report.resource)) watch->Take(link, std::move(report));
}

void HistoryKeeper::Inquire(AgentRegistry::Link& link, const Inquiry& inquiry) {
  const std::string& resource = inquiry.gid.bqual.resource;
  const Standing standing = link.StandingOf(resource);
  const bool commits = !inquiry.voter && node_.table().ListsCommit(inquiry.gid);
  if (commits && standing == Standing::kUnchecked) {
    watched_.at(resource).inquiries[link.id].emplace(inquiry.gid, inquiry);
  } else if (commits && standing == Standing::kRefused) {
    link.gathered.answers.push_back({.gid = inquiry.gid, .answer = AgentAnswer::kRetry});
  } else {
    recorded_.Inquire(link, inquiry);
  }
}

// A promoted standby's agent may retry an order before the leader has checked its server.
bool HistoryKeeper::IsPremature(const AgentRegistry::Link& link,
                                const FinishReported& report) const {
  if (!MayBeOutdated(report) || !node_.Ready()) return false;
  const Gid& gid = report.gid;
  const Standing standing = link.StandingOf(gid.bqual.resource);
  return standing != Standing::kServing && standing != Standing::kRefused &&
         watched_.contains(gid.bqual.resource) && !live_.contains(gid.gtrid) &&
         finishing_.Find(gid.gtrid) == nullptr;
}

void HistoryKeeper::Postpone(LinkId link, const Gid& gid, Task retry) {
  watched_.at(gid.bqual.resource).reports[link].insert_or_assign(gid, std::move(retry));
}

// An agent whose server was down or a standby keeps the orders that another agent has carried out.
bool HistoryKeeper::Dismisses(AgentRegistry::Link& link, const FinishReported& report) const {
  if (!MayBeOutdated(report) || !node_.Ready()) return false;
  const bool hazard = report.state == BranchState::kHazard;
  const DecisionTable& table = node_.table();
  const Gid& gid = report.gid;
  const ResourceHistory* history = table.state().histories.Find(gid.bqual.resource);
  if (history == nullptr || gid.gtrid.incarnation != table.group()->incarnation ||
      PositionOf(gid.gtrid) >= history->generation.unbroken) {
    return false;
  }
  const DecisionTable::LoggedState word = table.LoggedStateOf(gid.gtrid);
  const bool checked = word == DecisionTable::LoggedState::kEnded && table.ListsCommit(gid) &&
                       table.state().histories.FindLoss(gid.bqual.resource) == nullptr;
  // Unless it has vanished from a server that had it, the failover has discarded the branch.
  const bool discarded = hazard && word == DecisionTable::LoggedState::kNoRecord &&
                         !live_.contains(gid.gtrid) && gid.bqual.mode == Mode::kTwoPhase &&
                         !report.detail.ends_with(branch::kUnexplainedAbsence);
  if (!checked && !discarded) return false;
  LogInfo("absence_dismissed", {{"gid", ToString(gid)}, {"agent", link.hello.agent_id}});
  link.gathered.forget.push_back(gid);
  return true;
}

void HistoryKeeper::Applied(const Decision& decision) {
  if (led_term_ == 0) return;
  for (const DecidedBranch& branch : decision.branches) Change(branch.bqual.resource);
}

void HistoryKeeper::Applied(const HistoryChange& change, bool accepted) {
  if (change.kind == HistoryChange::Kind::kClear) return;
  if (accepted && node_.Ready()) LogHistoryChange(change);
  if (HistoryWatch* watch = Change(change.resource)) watch->Applied();
}

HistoryWatch* HistoryKeeper::Change(const std::string& resource) {
  const auto found = watched_.find(resource);
  if (found == watched_.end()) return nullptr;
  changed_.insert(resource);
  return &found->second.watch;
}

const HistoryWatch* HistoryKeeper::Find(const std::string& resource) const {
  const auto found = watched_.find(resource);
  return found == watched_.end() ? nullptr : &found->second.watch;
}

bool HistoryKeeper::IsUnwatched(const Gid& gid) const {
  const auto found = watched_.find(gid.bqual.resource);
  if (found == watched_.end()) return true;
  const std::optional<Position>& from = found->second.unwatched_from;
  return from && PositionOf(gid.gtrid) >= *from;
}

void HistoryKeeper::WhenChecked(Task task) {
  if (watched_.empty()) {
    return task();
  }
  if (waiting_.empty()) {
    waits_until_ = node_.now() + kWhenCheckedTimeout;
    node_.timers().Add(waits_until_);
  }
  waiting_.push_back(std::move(task));
}

void HistoryKeeper::GoOn() {
  FollowRole();
  for (const std::string& resource : std::exchange(changed_, {})) {
    const auto found = watched_.find(resource);
    if (found == watched_.end()) continue;
    Advance(resource, found->second);
  }
  if (unchecked_.empty() || node_.now() >= waits_until_) Stop();
}

void HistoryKeeper::Stop() {
  for (const Task& task : std::exchange(waiting_, {})) task();
}

// The followers of group 0 serve `ask` and `doctor`, so they need to know the servers too.
void HistoryKeeper::FollowRole() {
  const Term led_term = node_.Ready() ? node_.term() : 0;
  const bool active = node_.Has(LogFeature::kHistory) &&
                      (active_ || node_.Ready() || node_.table().group()->group == 0);
  if (std::exchange(led_term_, led_term) != led_term) {
    for (auto& [resource, watched] : watched_) {
      Change(resource)->LeadershipChanged();
      watched.reports.clear();
    }
  }
  if (std::exchange(active_, active) == active) return;
  for (auto& [id, link] : node_.agents().links()) LinkOpened(link);
}

Position HistoryKeeper::OldestUnfinished(const std::string& resource) const {
  Position oldest{node_.term(), node_.next_seq()};
  for (const auto& [gtrid, live] : live_.all()) oldest = std::min(oldest, PositionOf(gtrid));
  const auto is_pending = [&](const PhaseTwo::Branch& branch) {
    return branch.phase == PhaseTwo::BranchPhase::kPending &&
           branch.decided.bqual.resource == resource;
  };
  for (const auto& [gtrid, finishing] : finishing_.all()) {
    if (PositionOf(gtrid) < oldest && std::ranges::any_of(finishing.core.branches(), is_pending)) {
      oldest = PositionOf(gtrid);
    }
  }
  return oldest;
}

HistoryWatch::Context HistoryKeeper::ContextOf(const std::string& resource) const {
  const GroupStart& group = *node_.table().group();
  HistoryWatch::Context context{
      .table = node_.table(),
      .now = node_.now(),
      .leads = node_.Ready(),
      .next = {group.cluster, group.incarnation, group.group, node_.term(), node_.next_seq()},
      .oldest = [this, resource] { return OldestUnfinished(resource); }};
  if (node_.now() < node_.ready_at() + kOtherAgentsConnect &&
      !std::ranges::all_of(node_.CatalogEntry(resource).agents,
                           [this](const auto& agent) { return node_.agents().IsLinked(agent); })) {
    context.agents_expected = node_.ready_at() + kOtherAgentsConnect;
  }
  return context;
}

void HistoryKeeper::Advance(const std::string& resource, Watched& watched) {
  const auto& observers = watched.watch.observers();
  for (auto next = observers.begin(); next != observers.end();) {
    const LinkId link = next++->first;
    if (node_.agents().Find(link) != nullptr) continue;
    watched.watch.Remove(link);
    watched.inquiries.erase(link);
    watched.reports.erase(link);
  }
  HistoryWatch::Actions actions = watched.watch.Advance(ContextOf(resource));
  for (auto& [link, query] : actions.queries) {
    node_.agents().Find(link)->gathered.history_checks.push_back(std::move(query));
  }
  if (actions.change) {
    node_.Propose(*actions.change, [this, resource, term = led_term_] {
      if (term == led_term_) Change(resource)->Refused(node_.now() + kRefusedRetry);
    });
  }
  if (!watched.timer || watched.timer->first != actions.wake) {
    node_.timers().Cancel(std::exchange(watched.timer, std::nullopt));
    if (actions.wake != MonotonicTime::max()) {
      watched.timer = node_.timers().Add(actions.wake, [this, resource] { Change(resource); });
    }
  }
  Publish(resource, watched);
}

void HistoryKeeper::Publish(const std::string& resource, Watched& watched) {
  const ResourceHistory* history = node_.table().state().histories.Find(resource);
  bool unchecked = history != nullptr && history->HasLate() && watched.watch.Serving() != nullptr;
  if (const HistoryWatch::Observer* serving = watched.watch.Serving()) {
    watched.unwatched_from.reset();
    const history::Report& report = serving->report;
    if (report.problem.empty()) {
      node_.agents().SetReplication(resource,
                                    {report.synchronous, report.session_positions, report.proof});
    }
  } else if (!watched.unwatched_from) {
    watched.unwatched_from = {node_.term(), node_.next_seq()};
  }
  std::vector<AgentRegistry::Link*> settled;
  for (const auto& [id, observer] : watched.watch.observers()) {
    AgentRegistry::Link* link = node_.agents().Find(id);
    if (link == nullptr) continue;
    unchecked = unchecked || observer.standing == Standing::kUnchecked;
    if (!node_.agents().SetStanding(*link, resource, {observer.standing, observer.why})) continue;
    if (observer.standing != Standing::kUnchecked) settled.push_back(link);
    if (observer.standing == Standing::kRefused && node_.Ready()) {
      LogError("server_refused",
               {{"resource", resource}, {"agent", link->hello.agent_id}, {"reason", observer.why}});
    }
  }
  if (unchecked) {
    unchecked_.insert(resource);
  } else {
    unchecked_.erase(resource);
  }
  for (AgentRegistry::Link* link : settled) {
    node_.metrics().agents_of.Of(resource).Set(node_.agents().AgentsOf(resource));
    for (const auto& [gid, inquiry] : std::exchange(watched.inquiries[link->id], {})) {
      Inquire(*link, inquiry);
    }
    for (const auto& [gid, retry] : std::exchange(watched.reports[link->id], {})) retry();
    if (node_.Ready()) finishing_.ResumeWith(*link);
  }
  if (settled.empty()) return;
  for (const LinkId id : node_.agents().AnnouncingLinks(resource)) {
    const AgentRegistry::Link& link = *node_.agents().Find(id);
    if (!link.Serves(resource)) live_.AskOthers(link.hello.agent_id);
  }
}

}  // namespace assent::coordinator
