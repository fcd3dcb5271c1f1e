#include "tests/simulation/history/model_server.h"

#include <algorithm>
#include <set>

#include "adapters/common/history.h"

namespace assent::simulation {

history::Stamp ModelServer::stamp() const {
  return {std::to_string(run), std::to_string(timeline) + ":" + std::to_string(log.size())};
}

bool ModelServer::Has(const std::string& gid) const {
  return std::ranges::find(log, gid, &Entry::gid) != log.end();
}

history::Report ModelServer::Check(const history::Query& query) {
  history::Report report{
      .request = query.request, .resource = query.resource, .problem = up ? "" : "down"};
  if (!up) return report;
  report.identity = "bank";
  report.same_database = true;
  report.server = "timeline " + std::to_string(timeline);
  report.now = stamp();
  report.row.emplace();
  std::set<std::string> prepared;
  for (const Entry& entry : log) {
    if (entry.mark) report.row = entry.mark;
    if (entry.gid.empty() || query.probes.empty()) continue;
    prepared.insert(entry.gid);
    if (entry.commit) prepared.erase(entry.gid);
  }
  for (const history::Probe& probe : query.probes) {
    const size_t colon = probe.position.find(':');
    const bool received = promoted_at && colon != std::string::npos &&
                          std::stoull(probe.position) + 1 == timeline &&
                          std::stoull(probe.position.substr(colon + 1)) <= *promoted_at;
    report.presence.push_back(received ? history::Presence::kReceived
                                       : history::Presence::kUnknown);
    if (prepared.contains(probe.gid)) report.presence.back() = history::Presence::kPrepared;
  }
  if (adapters::MayWriteMark(query, report)) {
    log.push_back({.mark = query.write});
    report.row = query.write;
  }
  return report;
}

}  // namespace assent::simulation
