#include "txlog/etcd/lineage.h"

#include <limits>

#include "base/log/log.h"
#include "etcd/rpc.grpc.pb.h"
#include "txlog/etcd/ask.h"

namespace assent::txlog::etcd {
namespace {

// Recorded after a detected loss. No etcd continues it, so earlier releases also refuse to start.
constexpr uint64_t kHighest = std::numeric_limits<uint64_t>::max();
constexpr Lineage kLossMark{kHighest, kHighest, kHighest};

std::string ForPeople(const Lineage& lineage) {
  return "etcd cluster " + std::to_string(lineage.cluster_id) + " at Raft term " +
         std::to_string(lineage.raft_term) + ", index " + std::to_string(lineage.raft_index);
}

bool IsTransient(const grpc::Status& status) {
  switch (status.error_code()) {
    case grpc::StatusCode::CANCELLED:
    case grpc::StatusCode::DEADLINE_EXCEEDED:
    case grpc::StatusCode::INTERNAL:  // Includes a reset of the stream.
    case grpc::StatusCode::RESOURCE_EXHAUSTED:
    case grpc::StatusCode::UNAUTHENTICATED:  // The token has expired since the read.
    case grpc::StatusCode::UNAVAILABLE:
      return true;
    default:
      return false;
  }
}

// etcd's lineage after `read`, with the Raft index, which only Status reports. UNAVAILABLE: a
// transient error. NOT_FOUND: a proxy hides the index, or this version of etcd requires the role
// root for Status.
Result<Lineage> AskStatus(Endpoints& endpoints, const Done& read, uint64_t recorded_index) {
  constexpr int kAttemptsMax = 64;
  size_t which = 0;
  const auto stub = etcdserverpb::Maintenance::NewStub(endpoints.Current(&which));
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    grpc::ClientContext context;
    (void)endpoints.Prepare(context);
    etcdserverpb::StatusResponse response;
    const grpc::Status status = stub->Status(&context, {}, &response);
    if (IsTransient(status)) {
      endpoints.Failed(which);
      return Unavailable("etcd at " + endpoints.address(which) + ": the Status request failed (" +
                         status.error_message() +
                         "): check etcd and any proxy; after a timeout, raise etcd_lease_ms");
    }
    if (!status.ok()) return NotFound("Status was refused: " + status.error_message());
    if (response.header().member_id() == read.member) {
      return Lineage{response.header().cluster_id(), response.raft_term(), response.raft_index()};
    }
    // A load balancer chose another member. That member may lag, so a low index proves nothing.
    if (response.header().cluster_id() == read.cluster && response.raft_index() > recorded_index) {
      return Lineage{read.cluster, read.raft_term, response.raft_index()};
    }
  }
  return NotFound("a proxy sends reads and Status to different members");
}

struct Comparison {
  Lineage before;            // All 0 if the group has had no leader.
  Revision recorded_at = 0;  // The revision that wrote `before`.
  Lineage now;
  Status index_read;  // If this is an error, `now` repeats the index of `before`.

  bool continues() const {
    if (before == kLossMark) return false;
    return now.cluster_id == 0 || before.cluster_id == 0 || Continues(before, now);
  }
};

Result<Comparison> ReadLineages(Endpoints& endpoints, const std::string& prefix, bool through_log) {
  const std::string key = Layout(prefix).lineage();
  auto done = Ask(endpoints, through_log ? ReadThroughLog({Range{key}}, Delete{key, {}})
                                         : Txn{.then = {Range{key}}});
  if (!done.ok()) return done.status();
  if (done->ranges.size() != 1) return Unavailable("unexpected response from etcd to a read");

  Lineage before;
  if (!done->ranges[0].empty()) {
    const std::optional<Lineage> noted = ParseLineage(done->ranges[0][0].value);
    if (!noted) {
      return DataLoss(key + " in etcd contains the invalid value '" +
                      done->ranges[0][0].value.substr(0, 100) +
                      "': another application uses this prefix; use another etcd_prefix");
    }
    before = *noted;
  }
  const Result<Lineage> asked = AskStatus(endpoints, *done, before.raft_index);
  if (asked.status().code() == Code::kUnavailable) return asked.status();
  return Comparison{
      .before = before,
      .recorded_at = done->ranges[0].empty() ? 0 : done->ranges[0][0].mod_revision,
      .now = asked.ok() ? *asked : Lineage{done->cluster, done->raft_term, before.raft_index},
      .index_read = asked.status()};
}

Compare Unchanged(const std::string& key, Revision revision) {
  return {.key = key, .what = Compare::What::kModRevision, .revision = revision};
}

// Sends a request that is needed to record a loss.
Result<Done> AskOrLog(Endpoints& endpoints, const Txn& txn) {
  constexpr int kAttemptsMax = 5;
  Result<Done> done = Ask(endpoints, txn);
  for (int attempt = 1; !done.ok() && attempt < kAttemptsMax; ++attempt) done = Ask(endpoints, txn);
  if (!done.ok()) LogError("etcd_loss_not_recorded", {{"reason", done.status().message()}});
  return done;
}

Status RestoredError(const std::string& prefix, const Comparison& found) {
  const std::string finding =
      found.before == kLossMark
          ? "was marked as damaged by a coordinator: keys were deleted, or "
          : "was in " + ForPeople(found.before) + ", but is now in " + ForPeople(found.now) + ": ";
  return FailedPrecondition(
      "the group under " + prefix + " " + finding +
      "etcd was restored from a snapshot and may have lost decisions that databases have already "
      "applied. Restore an assentctl backup under another etcd_prefix (assentd --restore). "
      "Continuing is safe only if all coordinators were stopped before that snapshot was taken; in "
      "that case run: etcdctl del " +
      Layout(prefix).lineage());
}

}  // namespace

Result<Lineage> CheckLineage(Endpoints& endpoints, const std::string& prefix) {
  Result<Comparison> found = ReadLineages(endpoints, prefix, /*through_log=*/false);
  if (!found.ok()) return found.status();
  if (!found->continues()) {
    // A plain read, and the member that serves it, may lag behind the last leader's record.
    const Comparison first = *found;
    found = ReadLineages(endpoints, prefix, /*through_log=*/true);
    if (!found.ok()) return found.status();
    // The recheck has itself added an entry, so only a higher index overrules a low one.
    const bool index_low = first.now.raft_index < first.before.raft_index &&
                           found->now.raft_index <= found->before.raft_index;
    const bool confirmed = !found->continues() || (index_low && found->index_read.ok());
    // A wrong cluster id stays wrong, but the index would catch up while a supervisor restarts this
    // process.
    if (confirmed && found->before.cluster_id == found->now.cluster_id) {
      const std::string key = Layout(prefix).lineage();
      (void)AskOrLog(endpoints, {.compares = {Unchanged(key, found->recorded_at)},
                                 .then = {Put{key, Text(kLossMark)}}});
    }
    if (index_low) return RestoredError(prefix, first);
    if (!found->continues()) return RestoredError(prefix, *found);
  }
  if (!found->index_read.ok()) {
    LogWarning("etcd_index_unchecked", {{"reason", found->index_read.message()}});
  } else if (found->before.cluster_id != 0 && found->before.raft_index == 0) {
    LogWarning("etcd_index_unchecked", {{"reason", "the last leader recorded no index"}});
  }
  return found->now;
}

void RecordLoss(Endpoints& endpoints, const std::string& prefix, Revision group,
                const std::string& first_prefix) {
  const Layout first(first_prefix);
  const Result<Done> read = AskOrLog(endpoints, {.then = {Range{first.identity()}}});
  if (!read.ok() || read->ranges.empty() || read->ranges[0].empty()) return;
  const KeyValue& identity = read->ranges[0][0];
  // A campaign would overwrite the mark. A new revision of the identity makes campaigns fail and
  // standbys exit. The leader exits once it has lost its key.
  (void)AskOrLog(endpoints,
                 {.compares = {Unchanged(Layout(prefix).identity(), group),
                               Unchanged(identity.key, identity.mod_revision)},
                  .then = {Put{first.lineage(), Text(kLossMark)}, Put{identity.key, identity.value},
                           Delete{first.leader(), {}}}});
}

}  // namespace assent::txlog::etcd
