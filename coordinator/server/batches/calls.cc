#include "coordinator/server/batches/calls.h"

#include <algorithm>

#include "coordinator/server/transactions/calls.h"

namespace assent::coordinator {

namespace {

constexpr int kBatchStatementsMax = 100;
constexpr size_t kBatchBytesMax = 1 << 20;

// The agents validate the statements themselves.
Status CheckBatch(const v1::BatchRequest& request) {
  if (request.statements().empty() || request.statements_size() > kBatchStatementsMax) {
    return InvalidArgument("statements has " + std::to_string(request.statements_size()) +
                           " entries: a batch must have 1 to " +
                           std::to_string(kBatchStatementsMax));
  }
  if (const size_t bytes = request.ByteSizeLong(); bytes > kBatchBytesMax) {
    return InvalidArgument("the batch has " + std::to_string(bytes) + " bytes, at most " +
                           std::to_string(kBatchBytesMax) +
                           " are allowed: use Begin, and send the statements to the agents");
  }
  for (int i = 0; i < request.statements_size(); ++i) {
    const std::string& resource = request.statements(i).resource();
    if (IsResourceName(resource)) continue;
    return InvalidArgument(
        "statements[" + std::to_string(i) + "].resource " +
        (resource.size() > kResourceBytesMax ? "is too long" : "is '" + resource + "'") +
        ": use a name from `assentctl resource list`");
  }
  return Ok();
}

}  // namespace

Result<BatchCall> FromProto(const v1::BatchRequest& request) {
  if (Status checked = CheckBatch(request); !checked.ok()) return checked;
  v1::BeginRequest begin;
  begin.set_client_key(request.client_key());
  begin.set_label(request.label());
  begin.set_timeout_ms(request.timeout_ms());
  begin.set_protocol(request.protocol());
  if (request.isolation() == v1::ISOLATION_LEVEL_SERIALIZABLE)
    begin.set_isolation(v1::TRANSACTION_ISOLATION_SERIALIZABLE);
  Result<BeginCall> begun = FromProto(begin);
  if (!begun.ok()) return begun.status();

  BatchCall call{.begin = *std::move(begun)};
  std::vector<BranchAsked>& branches = call.begin.branches;
  for (int i = 0; i < request.statements_size(); ++i) {
    const std::string& resource = request.statements(i).resource();
    const auto part = static_cast<size_t>(
        std::ranges::find(branches, resource, &BranchAsked::resource) - branches.begin());
    if (part == branches.size()) {
      branches.push_back({.resource = resource});
      call.parts.emplace_back();
    }
    call.parts[part].indexes.push_back(static_cast<uint32_t>(i));
  }
  for (BatchPart& part : call.parts) {
    v1::BatchRequest own;
    own.set_isolation(request.isolation());
    for (const uint32_t index : part.indexes)
      *own.add_statements() = request.statements(static_cast<int>(index));
    part.statements = own.SerializeAsString();
  }
  return call;
}

void Fill(const BatchAnswer& from, v1::BatchReply* to) {
  v1::CommitReply commit;
  Fill(from.commit, &commit);
  to->set_gtrid(ToString(from.gtrid));
  to->set_outcome(commit.outcome());
  to->set_applied(commit.applied());
  to->set_heuristic(commit.heuristic());
  to->mutable_pending()->Swap(commit.mutable_pending());
  if (commit.has_abort()) to->mutable_abort()->Swap(commit.mutable_abort());
  to->set_already_committed(from.committed_before);
  if (from.failed_statement) to->set_failed_statement(*from.failed_statement);
  if (from.commit.outcome == Outcome::kAborted) return;
  for (const BatchPart& part : from.parts) {
    v1::BatchReply own;
    // Missing results are better than misplaced ones, and clients check their number.
    if (!own.ParseFromString(part.results) || own.results_size() != std::ssize(part.indexes))
      return to->clear_results();
    for (int i = 0; i < own.results_size(); ++i) {
      const auto index = static_cast<int>(part.indexes[static_cast<size_t>(i)]);
      while (to->results_size() <= index) to->add_results();
      to->mutable_results(index)->Swap(own.mutable_results(i));
    }
  }
}

}  // namespace assent::coordinator
