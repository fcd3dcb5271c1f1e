#include "participant-agent/server/state/agent_metrics.h"

#include "base/config/options.h"

namespace assent::agent {
namespace {

const char* NameOf(Verb verb) {
  switch (verb) {
    case Verb::kConnect:
      return "connect";
    case Verb::kStart:
      return "start";
    case Verb::kExecute:
      return "execute";
    case Verb::kPrepare:
      return "prepare";
    case Verb::kCommit:
      return "commit";
    case Verb::kRollback:
      return "rollback";
    case Verb::kRecover:
      return "recover";
    case Verb::kLookUp:
      return "look_up";
    case Verb::kLockWaits:
      return "lock_waits";
    case Verb::kProbe:
      return "probe";
  }
  return "";
}

const char* NameOf(AnswerClass answer) {
  switch (answer) {
    case AnswerClass::kDone:
      return "done";
    case AnswerClass::kReadOnly:
      return "read_only";
    case AnswerClass::kFailed:
      return "failed";
    case AnswerClass::kConflict:
      return "conflict";
    case AnswerClass::kTransient:
      return "transient";
    case AnswerClass::kRefused:
      return "refused";
    case AnswerClass::kHeuristic:
      return "heuristic";
    case AnswerClass::kHazard:
      return "hazard";
  }
  return "";
}

}  // namespace

void ResourceMetrics::Count(Verb verb, AnswerClass answer, std::chrono::nanoseconds took) {
  OfVerb& counts = verbs_[static_cast<size_t>(verb)];
  counts.answers[static_cast<size_t>(answer)].Add();
  counts.seconds.Observe(took);
}

void ResourceMetrics::SetWhyNot(const std::string& why) {
  served_.Set(why.empty() ? 1 : 0);
  if (why == told_) return;
  told_ = why;
  MutexLock lock(mutex_);
  why_not_ = why;
}

std::string ResourceMetrics::WhyNot() const {
  MutexLock lock(mutex_);
  return why_not_;
}

void AgentMetrics::Add(const std::string& resource) {
  if (resources_.contains(resource)) return;
  auto metrics = std::make_unique<ResourceMetrics>();
  metrics->SetWhyNot("resource " + resource + " has not been checked yet");
  MutexLock lock(resources_mutex_);
  resources_.emplace(resource, std::move(metrics));
}

void AgentMetrics::Remove(const std::string& resource) {
  MutexLock lock(resources_mutex_);
  resources_.erase(resource);
}

void AgentMetrics::SetLinkUp(const std::string& coordinator, bool up) {
  MutexLock lock(mutex_);
  links_[coordinator] = up;
}

void AgentMetrics::DropLink(const std::string& coordinator) {
  MutexLock lock(mutex_);
  links_.erase(coordinator);
}

void AgentMetrics::SetJournal(const Journal& journal) {
  const Journal::Counts& counts = journal.counts();
  journal_forced_.SetTotal(counts.forced_writes);
  journal_wills_.SetTotal(counts.wills);
  journal_dones_.SetTotal(counts.dones);
  journal_forgets_.SetTotal(counts.forgets);
  journal_remembered_.Set(static_cast<int64_t>(journal.remembered()));
}

void AgentMetrics::SetVotes(const VoterTable& seats) {
  votes_.Set(static_cast<int64_t>(seats.all().size()));
  ballots_.SetTotal(seats.counts().ballots);
  ended_committed_.SetTotal(seats.counts().committed);
  ended_aborted_.SetTotal(seats.counts().aborted);
}

void AgentMetrics::Expose(metrics::Page& page) const {
  page.Gauges("assent_build_info", "Always 1; the label is the running version.")
      .Series({{"version", std::string(Version())}}, 1);
  page.Gauges("assent_agent_linked_to_leader",
              "1 if the agent is connected to the leader of every group.")
      .Series({}, linked_to_leader);
  {
    auto links =
        page.Gauges("assent_agent_link_up", "1 if this coordinator has accepted the agent.");
    MutexLock lock(mutex_);
    for (const auto& [target, up] : links_) links.Series({{"coordinator", target}}, up ? 1 : 0);
  }
  auto served = page.Gauges("assent_agent_resource_served", "1 if new branches can be opened.");
  auto branches =
      page.Gauges("assent_agent_branches", "Unfinished branches at this agent, by state.");
  auto listed = page.Gauges("assent_agent_listed_branches",
                            "Prepared branches of this cluster in the database's last listing.");
  auto slots = page.Gauges("assent_agent_prepared_max",
                           "The database server's limit on prepared branches; 0 if none is known.");
  auto in_use = page.Gauges("assent_agent_sessions_in_use", "Sessions held by branches.");
  auto most = page.Gauges("assent_agent_sessions_max", "Limit on sessions held by branches.");
  auto missing = page.Counters("assent_agent_committed_branches_missing_total",
                               "Committed branches that the database was found to have lost.");
  auto queues = page.Gauges("assent_queue_depth", "Items waiting in an internal queue.");
  int64_t finishes = 0;
  MutexLock lock(resources_mutex_);
  for (const auto& [name, resource] : resources_) {
    served.Series({{"resource", name}}, resource->served_);
    branches.Series({{"resource", name}, {"state", "open"}}, resource->open)
        .Series({{"resource", name}, {"state", "prepared"}}, resource->prepared);
    listed.Series({{"resource", name}}, resource->listed);
    slots.Series({{"resource", name}}, resource->prepared_max);
    in_use.Series({{"resource", name}}, resource->sessions_in_use);
    most.Series({{"resource", name}}, static_cast<double>(sessions_max_));
    missing.Series({{"resource", name}}, resource->missing);
    finishes += resource->finishes_waiting.value();
  }
  queues.Series({{"queue", "finish"}}, static_cast<double>(finishes));
  ExposeVerbs(page);
  page.Counters("assent_agent_journal_forced_writes_total", "Durable writes of the journal.")
      .Series({}, journal_forced_);
  page.Counters("assent_agent_journal_words_total", "Journal entries appended without fsync.")
      .Series({{"kind", "will"}}, journal_wills_)
      .Series({{"kind", "done"}}, journal_dones_)
      .Series({{"kind", "forget"}}, journal_forgets_);
  page.Gauges("assent_agent_journal_branches",
              "Branches kept in the journal until their transactions end.")
      .Series({}, journal_remembered_);
  page.Gauges("assent_agent_three_phase_votes",
              "Three-phase commit votes kept until their transactions end.")
      .Series({}, votes_);
  page.Counters("assent_agent_three_phase_ballots_total",
                "Three-phase commit ballots started by this agent without a coordinator.")
      .Series({}, ballots_);
  page.Counters("assent_agent_three_phase_ended_total",
                "Three-phase commits decided by this agent without a coordinator.")
      .Series({{"outcome", "committed"}}, ended_committed_)
      .Series({{"outcome", "aborted"}}, ended_aborted_);
}

// Most answer classes never occur for a given verb, so zero counts are omitted, except `done`.
void AgentMetrics::ExposeVerbs(metrics::Page& page) const {
  auto verbs = page.Counters("assent_agent_verbs_total", "Database operations, by result class.");
  auto seconds = page.Histograms("assent_agent_verb_seconds", "Latency of database operations.");
  for (const auto& [name, resource] : resources_) {
    for (size_t v = 0; v < kVerbs; ++v) {
      const ResourceMetrics::OfVerb& counts = resource->verbs_[v];
      const std::string verb = NameOf(static_cast<Verb>(v));
      for (size_t a = 0; a < kAnswerClasses; ++a) {
        const auto answer = static_cast<AnswerClass>(a);
        if (counts.answers[a].value() == 0 && answer != AnswerClass::kDone) continue;
        verbs.Series({{"resource", name}, {"verb", verb}, {"answer", NameOf(answer)}},
                     counts.answers[a]);
      }
      seconds.Series({{"resource", name}, {"verb", verb}}, counts.seconds);
    }
  }
}

std::vector<std::string> AgentMetrics::WhyNotReady() const {
  if (linked_to_leader.value() != 0) return {};
  return {"not connected to a coordinator leader"};
}

std::vector<std::string> AgentMetrics::WhyNotServing() const {
  std::vector<std::string> reasons = WhyNotReady();
  MutexLock lock(resources_mutex_);
  for (const auto& [name, resource] : resources_) {
    if (std::string why = resource->WhyNot(); !why.empty()) reasons.push_back(std::move(why));
  }
  return reasons;
}

}  // namespace assent::agent
