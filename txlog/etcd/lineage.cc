#include "txlog/etcd/lineage.h"

#include "etcd/rpc.grpc.pb.h"
#include "txlog/etcd/ask.h"

namespace assent::txlog::etcd {
namespace {

std::string ForPeople(const Lineage& lineage) {
  return "etcd cluster " + std::to_string(lineage.cluster_id) + " at Raft term " +
         std::to_string(lineage.raft_term) + ", index " + std::to_string(lineage.raft_index);
}

// What the member that has just answered `done` says of its etcd. Status also tells how far etcd's
// Raft has come, but since 3.4.42, 3.5.28 and 3.6.0 not to everybody, and behind a proxy to nobody:
// every answer tells the rest.
Result<Lineage> AskLineage(Endpoints& endpoints, const Done& done, const Lineage& before) {
  size_t which = 0;
  auto channel = endpoints.Current(&which);
  grpc::ClientContext context;
  (void)endpoints.Prepare(context);
  etcdserverpb::StatusResponse response;
  const grpc::Status status =
      etcdserverpb::Maintenance::NewStub(channel)->Status(&context, {}, &response);
  // Unlike a refusal, a timeout must not skip the comparison of the Raft index.
  if (status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED) {
    endpoints.Failed(which);
    return Unavailable("etcd at " + endpoints.address(which) +
                       ": the Status request timed out: check its load, or raise etcd_lease_ms");
  }
  // Where something stands between, it may be another one, which may be behind.
  if (status.ok() && response.header().member_id() == done.member) {
    return Lineage{response.header().cluster_id(), response.raft_term(), response.raft_index()};
  }
  return Lineage{done.cluster, done.raft_term, before.raft_index};
}

Result<Lineage> Check(Endpoints& endpoints, const std::string& prefix, bool through_log) {
  const std::string key = Layout(prefix).lineage();
  auto done = Ask(endpoints, through_log ? ReadThroughLog({Range{key}}, Delete{key, {}})
                                         : Txn{.then = {Range{key}}});
  if (!done.ok()) return done.status();
  if (done->ranges.size() != 1) return Unavailable("unexpected response from etcd to a read");

  Lineage before;  // Nothing, if nobody has led yet.
  if (!done->ranges[0].empty()) {
    const std::optional<Lineage> noted = ParseLineage(done->ranges[0][0].value);
    if (!noted) {
      return DataLoss(key + " in etcd contains the invalid value '" +
                      done->ranges[0][0].value.substr(0, 100) +
                      "': another application uses this prefix; use another etcd_prefix");
    }
    before = *noted;
  }
  const Result<Lineage> asked = AskLineage(endpoints, *done, before);
  if (!asked.ok()) return asked.status();
  const Lineage& now = *asked;
  if (now.cluster_id == 0 || before.cluster_id == 0 || Continues(before, now)) return now;
  return FailedPrecondition(
      "the group under " + prefix + " was in " + ForPeople(before) + ", but is now in " +
      ForPeople(now) +
      ": etcd was restored from a snapshot and may have lost decisions that databases have already "
      "applied. Restore an assentctl backup under another etcd_prefix (assentd --restore). "
      "Continuing is safe only if all coordinators were stopped before that snapshot was taken; in "
      "that case run: etcdctl del " +
      key);
}

}  // namespace

Result<Lineage> CheckLineage(Endpoints& endpoints, const std::string& prefix) {
  Result<Lineage> found = Check(endpoints, prefix, /*through_log=*/false);
  // A plain read may be older than what the last leader has noted, and so may who answers it.
  if (found.status().code() != Code::kFailedPrecondition) return found;
  return Check(endpoints, prefix, /*through_log=*/true);
}

}  // namespace assent::txlog::etcd
