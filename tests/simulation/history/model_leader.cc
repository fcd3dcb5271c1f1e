#include "tests/simulation/history/model_leader.h"

namespace assent::simulation {

using coordinator::HistoryChange;

ModelLeader::ModelLeader(Timeline& timeline, const Agents& agents)
    : timeline_(timeline), agents_(agents) {
  table_.Apply(0, coordinator::GroupStart{"sim", "uuid", 0, 1, coordinator::kRecordSet});
  Fail();
}

void ModelLeader::Fail() {
  ++next_.epoch;
  next_.seq = 0;
  live_.clear();
  wakes_at_ = {};
  watch_.emplace(kResource, 1);
  for (size_t agent = 0; agent < agents_.size(); ++agent) watch_->Add(agent);
  Advance();
}

void ModelLeader::Transact(const std::shared_ptr<ModelServer>& server, Micros delay) {
  const auto* history = table_.state().histories.Find(kResource);
  if (!server->up || history == nullptr || history->generation.run != server->stamp().run) return;
  const Gid gid{next_, {Mode::kTwoPhase, kResource, 0, 1}};
  ++next_.seq;
  live_.insert(gid.gtrid);
  server->log.push_back({.gid = ToString(gid)});
  const coordinator::Decision decision{gid.gtrid, {{gid.bqual, "", "", server->stamp()}}, ""};
  After(delay, [=, this] {
    Propose(decision, [=, this] {
      live_.erase(gid.gtrid);
      committed_.insert(gid);
      if (!server->up || !server->Has(ToString(gid))) return;
      server->log.push_back({.gid = ToString(gid), .commit = true});
      Propose(coordinator::End{{gid.gtrid}}, [] {});
    });
  });
}

void ModelLeader::Accept(size_t agent) {
  watch_->Accept(watch_->observers().at(agent).report);
  Advance();
}

void ModelLeader::Clear() {
  const coordinator::Loss* loss = table_.state().histories.FindLoss(kResource);
  if (loss == nullptr) return;
  table_.Apply(next_.epoch, HistoryChange{.kind = HistoryChange::Kind::kClear,
                                          .resource = kResource,
                                          .loss = {.version = loss->version}});
}

coordinator::Standing ModelLeader::StandingOf(size_t agent) const {
  return watch_->observers().at(agent).standing;
}

void ModelLeader::After(Micros delay, std::function<void()> what) {
  timeline_.After(delay, [this, term = next_.epoch, what = std::move(what)] {
    if (term != next_.epoch) return;
    what();
    Advance();
  });
}

void ModelLeader::Propose(coordinator::Record record, std::function<void()> applied) {
  log_free_at_ = std::max(log_free_at_, timeline_.now() + timeline_.Between(100, 20 * kMilli));
  After(log_free_at_ - timeline_.now(),
        [this, record = std::move(record), applied = std::move(applied)] {
          table_.Apply(next_.epoch, record);
          applied();
        });
}

void ModelLeader::Advance() {
  const auto actions = watch_->Advance(
      {.table = table_, .now = clock_.Now(), .leads = true, .next = next_, .oldest = [this] {
         return coordinator::PositionOf(live_.empty() ? next_ : *live_.begin());
       }});
  for (const auto& asked : actions.queries) {
    // A request outlives its leader.
    timeline_.After(timeline_.Between(100, 100 * kMilli), [this, asked, term = next_.epoch] {
      const history::Report report = agents_[asked.first]->Check(asked.second);
      if (term != next_.epoch) return;
      After(timeline_.Between(100, 100 * kMilli),
            [this, agent = asked.first, report] { watch_->Take(agent, report); });
    });
  }
  if (actions.change) {
    Propose(*actions.change, [this, kind = actions.change->kind] {
      watch_->Applied();
      if (kind == HistoryChange::Kind::kGeneration) watch_->Accept(std::nullopt);
    });
  }
  if (std::exchange(wakes_at_, actions.wake) == actions.wake) return;
  After(static_cast<Micros>((actions.wake - clock_.Now()) / std::chrono::microseconds(1)), [] {});
}

}  // namespace assent::simulation
