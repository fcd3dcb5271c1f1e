#include "coordinator/server/audit/records.h"

#include <string>
#include <utility>

#include "base/acts/wire.h"

namespace assent::coordinator {

void Write(const acts::Act& record, v1::LogRecord* to) {
  acts::Fill(record, to->mutable_operator_act());
}

void WriteActs(const DecisionTable::State& state, v1::TableSnapshot* to) {
  for (const acts::Act& act : state.acts.kept) acts::Fill(act, to->add_acts());
  to->set_acts_before(state.acts.before);
  for (const auto& [resource, act] : state.acts.paused) acts::Fill(act, to->add_pauses());
  for (const auto& [gtrid, resolutions] : state.acts.resolved) {
    for (const AuditState::Resolution& resolution : resolutions) {
      v1::Resolution* one = to->add_resolutions();
      one->set_gtrid(gtrid);
      one->set_act(resolution.number);
      one->set_commit(resolution.commit);
    }
  }
}

Status ReadActs(const v1::TableSnapshot& from, AuditState* to) {
  for (const v1::OperatorAct& one : from.acts()) {
    Result<acts::Act> act = acts::Read(one);
    if (!act.ok()) return act.status();
    to->kept.push_back(*std::move(act));
  }
  to->before = from.acts_before();
  for (const v1::OperatorAct& one : from.pauses()) {
    Result<acts::Act> act = acts::Read(one);
    if (!act.ok()) return act.status();
    std::string resource = act->subject;
    to->paused.emplace(std::move(resource), *std::move(act));
  }
  if (from.resolutions().empty()) {
    for (const acts::Act& act : to->kept) to->NoteResolution(act);
  }
  for (const v1::Resolution& one : from.resolutions()) {
    to->resolved[one.gtrid()].push_back({.number = one.act(), .commit = one.commit()});
  }
  return Ok();
}

}  // namespace assent::coordinator
