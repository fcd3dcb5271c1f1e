#include "client/internal/transaction/begin_request.h"

#include "client/internal/branch/app_branch_impl.h"

namespace assent::client::internal {

v1::BeginRequest ToProto(const BeginOptions& options) {
  v1::BeginRequest request;
  request.set_timeout_ms(static_cast<uint32_t>(options.timeout.count()));
  request.set_client_key(options.client_key);
  request.set_label(options.label);
  request.set_isolation(static_cast<v1::TransactionIsolation>(options.isolation));
  request.set_one_phase(options.one_phase && options.branches.size() == 1);
  if (options.protocol == Protocol::kThreePhase) request.set_protocol(v1::PROTOCOL_THREE_PHASE);
  for (const PlannedBranch& planned : options.branches) {
    v1::BranchRequest* branch = request.add_branches();
    branch->set_resource(planned.resource);
    if (!planned.session) continue;
    ToProto(*planned.session, planned.finisher.value_or(Finisher::kApp),
            branch->mutable_app_held());
  }
  return request;
}

// All that ToProto sends, but for the age of sessions.
std::string BeginKind(const BeginOptions& options) {
  if (!options.client_key.empty() || options.isolation == TransactionIsolation::kSnapshot)
    return "";
  // Enough for the kind of most transactions.
  constexpr size_t kKindBytes = 192;
  std::string kind;
  kind.reserve(kKindBytes);
  const auto add_number = [&kind](auto number) {
    kind += std::to_string(static_cast<uint64_t>(number));
    kind += ' ';
  };
  const auto add_text = [&](std::string_view text) {
    add_number(text.size());
    kind += text;
  };
  add_number(options.timeout.count());
  add_number(options.protocol);
  add_number(options.isolation);
  add_number(options.one_phase);
  add_text(options.label);
  for (const PlannedBranch& planned : options.branches) {
    add_text(planned.resource);
    add_number(planned.session.has_value());
    if (!planned.session) continue;
    add_number(planned.session->connection_id());
    add_number(planned.finisher.value_or(Finisher::kApp));
    add_number(planned.session->tells());
    add_text(MarkOf(*planned.session));
  }
  return kind;
}

}  // namespace assent::client::internal
