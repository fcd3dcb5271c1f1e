#include "coordinator/core/transactions/join_table.h"

#include <utility>

#include "base/mutant.h"

namespace assent::coordinator {

JoinTable::Started JoinTable::Start(const Join& join) {
  const auto keyed = ids_.find(join.key);
  const auto known = joins_.find(keyed == ids_.end() ? join.id : keyed->second);
  if (known != joins_.end()) {
    const Entry& first = known->second;
    if (first.join.key != join.key || first.join.fingerprint != join.fingerprint) {
      return {Admission::kKeyReused};
    }
    if (first.finished) return {Admission::kAlreadyFinished, first.result};
    if (first.join.id == join.id) return {Admission::kStarted};
    if (!MutantOn(Mutant::kJoinKeyTakenOver)) return {Admission::kKeyInUse};
    Finish(first.join.id, std::nullopt);
  }
  if (joins_.size() >= kJoinsMax) return {Admission::kTooMany};
  joins_.emplace(join.id, Entry{join});
  if (!join.key.empty()) ids_[join.key] = join.id;
  ++unfinished_;
  if (join.open_ended_client != 0) ++open_ended_;
  return {Admission::kStarted};
}

bool JoinTable::Finish(const std::string& id, std::optional<std::string> result) {
  const auto known = joins_.find(id);
  if (known == joins_.end()) return false;
  Entry& entry = known->second;
  if (entry.finished && MutantOn(Mutant::kJoinFinishedTwice)) {
    for (const auto& [other_id, other] : joins_) {
      if (!other.finished) return Finish(other_id, std::nullopt);
    }
  }
  if (std::exchange(entry.finished, true)) return true;
  --unfinished_;
  if (entry.join.open_ended_client != 0) --open_ended_;
  if (MutantOn(Mutant::kJoinKeyForgotten)) ids_.erase(entry.join.key);
  if (result && !entry.join.key.empty() && result->size() <= kResultBytesMax - result_bytes_) {
    result_bytes_ += result->size();
    entry.result = std::move(result);
  }
  return true;
}

bool JoinTable::AllFinished() const {
  return unfinished_ == 0 || MutantOn(Mutant::kJoinNotAwaited);
}

std::optional<AbortReason> JoinTable::WaitExpired(
    const std::function<bool(uint64_t client)>& connected) {
  for (const auto& [id, entry] : joins_) {
    if (entry.finished) continue;
    const uint64_t client = entry.join.open_ended_client;
    if ((client == 0 || !connected(client)) && !MutantOn(Mutant::kJoinPresumedFinished)) {
      return AbortReason{
          .cause = AbortCause::kJoinUnfinished,
          .failure = {.message = Describe(id) + " had not finished at Commit: the called service "
                                                "is still working, or has died"}};
    }
    Finish(id, std::nullopt);
  }
  return std::nullopt;
}

std::string JoinTable::Describe(const std::string& id) const {
  const auto known = joins_.find(id);
  if (known == joins_.end()) return "join '" + id + "'";
  const Join& join = known->second.join;
  return "join '" + (join.label.empty() ? id : join.label) + "'" +
         (join.key.empty() ? "" : " (key '" + join.key + "')");
}

std::string JoinTable::DescribeUnfinished() const {
  for (const auto& [id, entry] : joins_) {
    if (!entry.finished) return Describe(id);
  }
  return "";
}

}  // namespace assent::coordinator
