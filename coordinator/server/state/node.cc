#include "coordinator/server/state/node.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "adapters/common/kinds.h"
#include "base/mutant.h"

namespace assent::coordinator {

// Nodes of an older version stop at a record that has fields which they don't know.
Tick Node::NextTick() const {
  if (!KeepsActs()) return {};
  return {.outcome_retention = limits_.table.outcome_retention_ticks,
          .key_retention = limits_.table.key_retention_ticks};
}

NodeView Node::View() const {
  return {.leader = leader(),
          .term = term(),
          .own_entry_applied = replica_.own_entry_applied,
          .next_seq = next_seq_,
          .unlogged = &unlogged_};
}

void Node::Propose(const Record& record, Task refused, bool with_next) {
  auto failed = [refused = std::move(refused)](txlog::ProposalResult fate) {
    if (fate == txlog::ProposalResult::kRefused) refused();
  };
  ProposeIn(term(), record, std::move(failed), with_next);
}

void Node::ProposeIn(Term meant_for, const Record& record,
                     std::function<void(txlog::ProposalResult)> failed, bool with_next) {
  metrics_.Proposed(record);
  auto done = [this, failed = std::move(failed)](txlog::ProposalResult fate) {
    metrics_.proposals_waiting.Add(-1);
    // Only applying the record determines the outcome. Durability alone decides nothing, so it
    // needs no event.
    if (fate == txlog::ProposalResult::kDurable && !MutantOn(Mutant::kActOnDurability)) return;
    Post([failed, fate] { failed(fate); });
  };
  if (with_next) {
    log_->ProposeWithNext(codec_.Encode(record), meant_for, std::move(done));
  } else {
    log_->Propose(codec_.Encode(record), meant_for, std::move(done));
  }
}

void Node::Note(GroupNote::Kind kind, const std::vector<Gtrid>& gtrids) {
  constexpr ptrdiff_t kInOneNote = 1'000;
  for (auto from = gtrids.begin(); from != gtrids.end();) {
    const auto to = from + std::min(kInOneNote, gtrids.end() - from);
    Note({.kind = kind, .gtrids = {from, to}});
    from = to;
  }
}

std::map<std::string, CatalogResource> Node::Resources() const {
  ResourceCatalog all = table().state().catalog;
  for (const auto& [name, resource] : agents_.unrecorded().resources) all.Add(resource);
  return std::move(all.resources);
}

CatalogResource Node::CatalogEntry(const std::string& name) const {
  ResourceCatalog merged;
  for (const ResourceCatalog* part : {&table().state().catalog, &agents_.unrecorded()}) {
    if (const CatalogResource* entry = part->Find(name)) merged.Add(*entry);
  }
  return std::move(merged.resources[name]);
}

bool Node::HasResource(const std::string& name) const {
  return table().state().catalog.Find(name) != nullptr ||
         agents_.unrecorded().Find(name) != nullptr;
}

bool Node::HasOutbox(const std::string& name) const {
  for (const ResourceCatalog* part : {&table().state().catalog, &agents_.unrecorded()}) {
    const CatalogResource* entry = part->Find(name);
    if (entry != nullptr && entry->outbox) return true;
  }
  return false;
}

std::string Node::WhyCatalogIncomplete() const {
  constexpr Term kFirstLeaderTerm = 2;  // Bootstrap writes term 1.
  const std::string prefix = "databases may be missing: ";
  if (!Ready() && (group().leader == 0 || applied_term() < group().term)) {
    return prefix + "this coordinator has not caught up with a leader; see `assentctl member list`";
  }
  // The first leader has seen every agent that took part in a transaction.
  if (!Has(LogFeature::kCatalog) && !(leader() && term() <= kFirstLeaderTerm))
    return prefix + kCatalogNotStored;
  if (!table().state().catalog.unconfirmed) return "";
  return prefix +
         "the catalog is from a backup (or has overflowed); start every agent, check `assentctl "
         "resource list`, then run `assentctl resource confirm`";
}

void Node::NoteCatalogGap(std::vector<UnaskedResource>* unasked) const {
  std::string why = WhyCatalogIncomplete();
  if (!why.empty()) unasked->push_back({.resource = "*", .reason = std::move(why)});
}

Refusal Node::UnknownResource(const std::string& name) const {
  const std::string gap = WhyCatalogIncomplete();
  return {NotFound("resource '" + name +
                   "': no agent has served it; check the name with `assentctl resource list`, or "
                   "start its agent" +
                   (gap.empty() ? "" : " (" + gap + ")")),
          Reason::kUnknownResource};
}

std::string Node::KindOf(const std::string& resource) const {
  if (const ServedResource* known = agents_.Known(resource)) return known->kind;
  return CatalogEntry(resource).kind;
}

std::vector<link::GroupNode> Node::NodesToDial() const {
  std::vector<link::GroupNode> nodes;
  for (const txlog::Member& member : group().members) nodes.push_back({member.id, member.address});
  return nodes;
}

std::string Node::LaterEvidenceOf(const Gid& gid, const std::string& evidence,
                                  const history::Stamp& stamp) const {
  const adapters::Kind* kind = adapters::FindKind(KindOf(gid.bqual.resource));
  if (kind == nullptr || kind->later_evidence == nullptr) return "";
  // The server may have inherited the branch from the one that the session is connected to.
  const ResourceHistory* history = table().state().histories.Find(gid.bqual.resource);
  if (history != nullptr && PositionOf(gid.gtrid) < history->generation.since) return "";
  const std::string later = kind->later_evidence(evidence);
  return later.empty() ? "" : history::WithStamp(later, {.run = stamp.run});
}

std::optional<AppHeldNews> Node::NewsOf(const std::optional<AppHeld>& app_held) const {
  if (!app_held) return std::nullopt;
  return AppHeldNews{app_held->connection_id, app_held->finisher, now() - app_held->named,
                     app_held->promoted, app_held->local_name};
}

std::optional<AppHeld> Node::AppHeldOf(const std::optional<AppHeldNews>& news) const {
  if (!news) return std::nullopt;
  return AppHeld{news->connection_id, news->finisher, now() - news->age, news->promoted,
                 news->local_name};
}

void Node::RememberCommit(const Gtrid& gtrid) {
  constexpr size_t kRememberedMax = 100'000;
  remembered_commits_.insert(PositionOf(gtrid));
  if (remembered_commits_.size() > kRememberedMax)
    remembered_commits_.erase(remembered_commits_.begin());
}

ClientAnswer Node::RecordedOutcome(const Gtrid& gtrid) const {
  const ClientAnswer answer = AnswerClient(gtrid, View(), Live::kNone, table());
  const bool remembered =
      answer == ClientAnswer::kAborted && remembered_commits_.contains(PositionOf(gtrid));
  return remembered ? ClientAnswer::kCommitted : answer;
}

// The client retries immediately at the leader, if that is known.
Refusal Node::NotLeader(Status why, uint32_t retry_delay_ms) const {
  Refusal refusal{std::move(why), Reason::kNotLeader, retry_delay_ms};
  // Give no hint if this node considers itself the leader: the client would loop.
  const txlog::Member* led_by = leader() ? nullptr : group().Leader();
  if (led_by != nullptr) {
    refusal.leader = led_by->address;
    if (!refusal.leader.empty()) refusal.retry_delay_ms = 0;
  }
  return refusal;
}

Refusal Node::NotLeading() const {
  if (leader()) {
    return NotLeader(Unavailable("this coordinator has not read its log yet: retry"));
  }
  const txlog::Member* led_by = group().Leader();
  if (led_by == nullptr) {
    return NotLeader(
        Unavailable("this coordinator is not the leader, and no leader is known: retry, or see "
                    "assentctl status"));
  }
  return NotLeader(Unavailable("this coordinator is not the leader: use node " +
                               std::to_string(led_by->id) + " at " + led_by->address));
}

Refusal Node::RefusalFor(ClientAnswer answer, const Gtrid& gtrid) const {
  switch (answer) {
    case ClientAnswer::kForeign: {
      if (table().group() && gtrid.cluster == table().group()->cluster &&
          gtrid.group < table().groups()) {
        return NotLeader(Unavailable("group " + std::to_string(gtrid.group) +
                                     " is being opened at this coordinator: retry"));
      }
      std::string ours = table().group() ? table().group()->cluster + ", group " +
                                               std::to_string(table().group()->group)
                                         : "(not known yet)";
      return {FailedPrecondition("gtrid " + ToString(gtrid) + " belongs to cluster " +
                                 gtrid.cluster + ", group " + std::to_string(gtrid.group) +
                                 "; this coordinator serves cluster " + ours +
                                 ": use the cluster that began it"),
              Reason::kForeignGtrid, 0};
    }
    case ClientAnswer::kNeverIssued:
      return {NotFound("gtrid " + ToString(gtrid) +
                       " was never issued by this coordinator: use the gtrid that Begin returned")};
    case ClientAnswer::kRetry:
    case ClientAnswer::kCommitted:
    case ClientAnswer::kAborted:
    case ClientAnswer::kPending:
    case ClientAnswer::kUnknown:
    case ClientAnswer::kExpired:
      break;
  }
  if (Ready() && gtrid.epoch > term()) {
    return NotLeader(
        Unavailable("gtrid " + ToString(gtrid) + " is from term " + std::to_string(gtrid.epoch) +
                    ", but this coordinator is the leader of term " + std::to_string(term()) +
                    ": retry at the leader, or use the gtrid that Begin returned"));
  }
  return NotLeading();
}

}  // namespace assent::coordinator
