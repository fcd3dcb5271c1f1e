#include "coordinator/server/status/calls.h"

#include <string>

#include "link/wire.h"

namespace assent::coordinator {
namespace {

void FillTrouble(const AgentTroubleView& from, v1::AgentTrouble* to) {
  to->set_agent_id(from.agent_id);
  to->set_problem(from.problem);
}

}  // namespace

Result<StatusCall> FromProto(const v1::GetStatusRequest&) { return StatusCall{}; }

Result<MetricsCall> FromProto(const v1::GetMetricsRequest&) { return MetricsCall{}; }

void Fill(const StatusAnswer& from, v1::GetStatusReply* to) {
  to->set_cluster(from.cluster);
  to->set_cluster_uuid(from.cluster_uuid);
  to->set_group(from.group);
  to->set_group_incarnation(from.incarnation);
  to->set_term(from.term);
  to->set_leader(from.leader);
  to->set_applied_index(from.applied_index);
  for (const AgentStatusView& agent : from.agents) {
    v1::AgentStatus* one = to->add_agents();
    one->set_agent_id(agent.agent_id);
    one->set_peer(agent.peer);
    one->set_version(agent.version);
    one->set_connected_ms(link::Milliseconds(agent.connected));
    one->set_drained(agent.drained);
    for (const std::string& resource : agent.resources) one->add_resources(resource);
  }
  for (const ResourceStatusView& resource : from.resources) {
    v1::ResourceStatus* one = to->add_resources();
    one->set_name(resource.name);
    one->set_kind(resource.kind);
    one->set_identity(resource.identity);
    one->set_server(resource.server);
    one->set_agents(resource.agents);
    one->set_pending_branches(resource.pending_branches);
    one->set_oldest_pending_ms(link::Milliseconds(resource.oldest_pending));
    one->set_oldest_undecided_ms(link::Milliseconds(resource.oldest_undecided));
    for (const std::string& agent : resource.absent_agents) one->add_absent_agents(agent);
    if (resource.paused) {
      one->set_paused_by(resource.paused->who);
      one->set_pause_reason(resource.paused->reason);
      one->set_paused_at_ms(resource.paused->at_ms);
    }
    for (const AgentTroubleView& trouble : resource.troubles)
      FillTrouble(trouble, one->add_troubles());
    for (const AgentTroubleView& trouble : resource.refused)
      FillTrouble(trouble, one->add_refused());
    for (const std::string& agent : resource.standby_agents) one->add_standby_agents(agent);
    for (const std::string& address : resource.agent_addresses) one->add_agent_addresses(address);
    one->set_generation(resource.generation);
    one->set_loss(resource.loss);
    one->set_loss_proven(resource.loss_proven);
    one->set_unchecked(resource.unchecked);
    one->set_failing(resource.failing);
  }
  to->set_live_transactions(from.live);
  to->set_unfinished_transactions(from.unfinished);
  to->set_heuristic_transactions(from.heuristic);
  to->set_retired(from.retired);
  to->set_catalog_incomplete(from.catalog_incomplete);
  to->set_catalog_awaits_upgrade(from.catalog_awaits_upgrade);
  to->set_last_backup_ms(from.last_backup_ms);
  to->set_redirected_calls(from.redirected_calls);
  if (from.groups > 1) to->set_groups(from.groups);
}

}  // namespace assent::coordinator
