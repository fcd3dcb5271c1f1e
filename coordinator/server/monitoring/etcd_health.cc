#include "coordinator/server/monitoring/etcd_health.h"

#include <set>
#include <string>
#include <utility>

#include "txlog/etcd/core/trouble.h"

namespace assent::coordinator {

std::vector<std::string> WithEtcd(std::vector<std::string> reasons,
                                  const txlog::EtcdHealth& health) {
  // A node that is serving has recovered from the problem, or is unaffected by it.
  if (!reasons.empty() && !health.trouble.empty()) reasons.push_back(health.trouble);
  // Alarms always count, because the next decision will be refused.
  for (const std::string& alarm : health.alarms()) {
    if (reasons.empty() || alarm != health.alarm) {
      reasons.push_back(txlog::etcd::Explain(alarm));
    }
  }
  return reasons;
}

void Expose(const txlog::EtcdHealth& health, metrics::Page& page) {
  auto up = page.Gauges("assent_etcd_server_up",
                        "1 if this etcd member answered the last check and had a leader.");
  for (const auto& one : health.servers) {
    up.Series({{"server", one.address}}, one.answers && one.knows_leader ? 1 : 0);
  }
  auto bytes = page.Gauges("assent_etcd_database_bytes", "Size of this member's database file.");
  for (const auto& one : health.servers) {
    if (one.answers) {
      bytes.Series({{"server", one.address}}, static_cast<double>(one.database_bytes));
    }
  }
  auto alarm =
      page.Gauges("assent_etcd_alarm", "1 if this etcd alarm is active and blocks writes.");
  std::set<std::string> raised = health.alarms();
  for (const char* known : {txlog::etcd::kNoSpaceAlarm, txlog::etcd::kCorruptAlarm}) {
    alarm.Series({{"alarm", known}}, static_cast<double>(raised.erase(known)));
  }
  for (const std::string& other : raised) alarm.Series({{"alarm", other}}, 1);
  page.Gauges("assent_etcd_no_space", "1 if etcd's NOSPACE alarm is active and blocks writes.")
      .Series({}, health.no_space() ? 1 : 0);
  page.Gauges("assent_etcd_trouble", "1 if an etcd problem blocks access to the log.")
      .Series({}, health.trouble.empty() ? 0 : 1);
  page.Gauges("assent_etcd_lease_left_seconds", "Time until this node's leadership lease expires.")
      .Series({}, std::chrono::duration<double>(health.lease_left).count());
}

void Fill(const txlog::EtcdHealth& from, v1::LogStatus* to) {
  to->set_engine("etcd");
  to->set_trouble(from.trouble);
  to->set_no_space(from.no_space());
  for (const std::string& alarm : from.alarms()) {
    to->add_alarms(alarm);
    if (from.trouble.empty() && alarm != txlog::etcd::kNoSpaceAlarm) {
      to->set_trouble(txlog::etcd::Explain(alarm));
    }
  }
  to->set_lease_left_ms(static_cast<uint64_t>(from.lease_left.count()));
  for (const auto& one : from.servers) {
    v1::LogServer& server = *to->add_servers();
    server.set_address(one.address);
    server.set_up(one.answers && one.knows_leader);
    server.set_problem(one.answers && !one.knows_leader && one.problem.empty()
                           ? "it has no etcd leader"
                           : one.problem);
    server.set_version(one.version);
    server.set_database_bytes(one.database_bytes);
    server.set_asked(one.address == from.endpoint);
  }
}

}  // namespace assent::coordinator
