#include "txlog/etcd/lineage.h"

#include "base/log/log.h"
#include "etcd/rpc.grpc.pb.h"
#include "txlog/etcd/ask.h"

namespace assent::txlog::etcd {
namespace {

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

// The lineage of `member`, with the Raft index, which only Status reports. UNAVAILABLE: a transient
// error. NOT_FOUND: the index can't be read, because a proxy hides it or because etcd
// (since 3.4.42, 3.5.28 and 3.6.0) refuses Status to this user.
Result<Lineage> AskStatus(Endpoints& endpoints, uint64_t member) {
  // A load balancer may send the request to another member, whose index may lag.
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
    if (response.header().member_id() == member) {
      return Lineage{response.header().cluster_id(), response.raft_term(), response.raft_index()};
    }
  }
  return NotFound("a proxy sends reads and Status to different members");
}

struct Comparison {
  Lineage before;  // All 0 if the group has had no leader.
  Lineage now;
  Status index_read;  // If this is an error, `now` repeats the index of `before`.

  bool continues() const {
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
  const Result<Lineage> asked = AskStatus(endpoints, done->member);
  if (asked.status().code() == Code::kUnavailable) return asked.status();
  return Comparison{
      .before = before,
      .now = asked.ok() ? *asked : Lineage{done->cluster, done->raft_term, before.raft_index},
      .index_read = asked.status()};
}

Status RestoredError(const std::string& prefix, const Comparison& found) {
  return FailedPrecondition(
      "the group under " + prefix + " was in " + ForPeople(found.before) + ", but is now in " +
      ForPeople(found.now) +
      ": etcd was restored from a snapshot and may have lost decisions that databases have already "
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
    if (!found->continues()) return RestoredError(prefix, *found);
    // Only another index can overrule one that was too low.
    if (first.now.raft_index < first.before.raft_index && !found->index_read.ok()) {
      return RestoredError(prefix, first);
    }
  }
  if (!found->index_read.ok()) {
    LogWarning("etcd_index_unchecked", {{"reason", found->index_read.message()}});
  }
  return found->now;
}

}  // namespace assent::txlog::etcd
