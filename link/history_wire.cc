#include "link/history_wire.h"

#include "link/wire.h"

namespace assent::link {

void Fill(const history::Mark& from, v1::HistoryMark* to) {
  to->set_number(from.number);
  to->set_branches(from.branches);
  to->set_epoch(from.epoch);
  to->set_seq(from.seq);
}

history::Mark FromProto(const v1::HistoryMark& from) {
  return {from.number(), from.branches(), from.epoch(), from.seq()};
}

void Fill(const history::Query& from, v1::CheckHistory* to) {
  to->set_request_id(from.request);
  to->set_resource(from.resource);
  to->set_group_incarnation(from.incarnation);
  to->set_group(from.group);
  to->set_identity(from.identity);
  to->set_run(from.run);
  to->set_stored(from.stored);
  if (from.write) Fill(*from.write, to->mutable_write());
  for (const history::Probe& probe : from.probes) {
    v1::CheckHistory::Probe* one = to->add_probes();
    one->set_gid(probe.gid);
    one->set_evidence(probe.evidence);
    one->set_position(probe.position);
  }
}

history::Query FromProto(const v1::CheckHistory& from) {
  history::Query query{.request = from.request_id(),
                       .resource = from.resource(),
                       .incarnation = from.group_incarnation(),
                       .group = from.group(),
                       .identity = from.identity(),
                       .run = from.run(),
                       .stored = from.stored()};
  if (from.has_write()) query.write = FromProto(from.write());
  for (const v1::CheckHistory::Probe& one : from.probes()) {
    query.probes.push_back({one.gid(), one.evidence(), one.position()});
  }
  return query;
}

void Fill(const history::Report& from, v1::HistoryChecked* to) {
  to->set_request_id(from.request);
  to->set_resource(from.resource);
  to->set_problem(Words(from.problem));
  to->set_standby(from.standby);
  to->set_identity(Words(from.identity));
  to->set_same_database(from.same_database);
  to->set_server(Words(from.server));
  to->set_stamp(ToString(from.now));
  to->set_synchronous(from.synchronous);
  to->set_session_positions(from.session_positions);
  to->set_proof(static_cast<v1::HistoryChecked::Proof>(from.proof));
  if (from.row) Fill(*from.row, to->mutable_row());
  to->set_table_problem(Words(from.table_problem));
  for (const history::Presence one : from.presence) {
    to->add_presence(static_cast<v1::HistoryChecked::Presence>(one));
  }
}

history::Report FromProto(const v1::HistoryChecked& from) {
  history::Report report{.request = from.request_id(),
                         .resource = from.resource(),
                         .problem = Words(from.problem()),
                         .standby = from.standby(),
                         .identity = Words(from.identity()),
                         .same_database = from.same_database(),
                         .server = Words(from.server()),
                         .now = history::ParseStamp(from.stamp()),
                         .synchronous = from.synchronous(),
                         .session_positions = from.session_positions(),
                         .table_problem = Words(from.table_problem())};
  if (v1::HistoryChecked::Proof_IsValid(from.proof())) {
    report.proof = static_cast<history::Proof>(from.proof());
  }
  if (from.has_row()) report.row = FromProto(from.row());
  for (const int one : from.presence()) {
    report.presence.push_back(v1::HistoryChecked::Presence_IsValid(one)
                                  ? static_cast<history::Presence>(one)
                                  : history::Presence::kUnknown);
  }
  return report;
}

}  // namespace assent::link
