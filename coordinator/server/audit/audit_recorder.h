// Writes each operator action to the audit log before it runs, and its result afterwards.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "coordinator/server/audit/messages.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/messages.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class AuditRecorder {
 public:
  // Receives a refusal, or the audit entry's number to pass to End (0 if not audited).
  using Then = std::function<void(std::optional<Refusal> no, uint64_t number)>;

  explicit AuditRecorder(Node& node) : node_(node) {}

  // Some actions require a named operator, as do their unaudited follow-up calls.
  std::optional<Refusal> WhyNot(const Operator& by, acts::Kind kind) const;

  // `found` describes the prior state and the planned change. `then` runs once: immediately for
  // internal calls and on a non-leader, where the caller has to refuse the action itself.
  void Begin(const Operator& by, acts::Kind kind, std::string subject, std::string found,
             Then then);
  void End(const ActEnded& ended);
  // Logs action and result in one entry, for actions that change nothing: a resolution logged with
  // Begin would count as ordered.
  void Note(const Operator& by, acts::Kind kind, std::string subject, std::string found,
            std::string result, Then then);

  // As Note, for `ask`. A service gets kQueriesPerHour entries, so that it cannot push the
  // operators' entries out of the audit log. Its further queries are only in the server's log.
  void NoteQuery(const Operator& by, std::string resources, std::string sql, Then then);
  static constexpr size_t kQueriesPerHour = 20;

  // Wraps a whole call in Begin and End, and logs its reply as the result.
  template <typename Call>
  void Around(Call& call, acts::Kind kind, std::string subject, std::string found,
              std::function<void(Call&)> go_on) {
    auto kept = std::make_shared<Call>(std::move(call));
    Begin(
        kept->by, kind, std::move(subject), std::move(found),
        [this, kept, go_on = std::move(go_on)](std::optional<Refusal> no, uint64_t number) {
          if (no) return kept->reply(*std::move(no));
          if (number != 0) {
            kept->reply = [this, number, reply = std::move(kept->reply)](auto answer) {
              // The reply may run on the log thread.
              node_.PostAndWake([this, ended = ActEnded{number, ResultOf(answer)}] { End(ended); });
              reply(std::move(answer));
            };
          }
          go_on(*kept);
        });
  }

  void Show(ActsCall& call) const;

  // ---- The log ----
  void Applied(const acts::Act& act);
  void OnLeadershipLost(const Refusal& why);

 private:
  struct Waiting {
    acts::Act act;
    Then then;
  };

  template <typename T>
  static std::string ResultOf(const Answer<T>& answer) {
    const auto* refusal = std::get_if<Refusal>(&answer);
    if (refusal != nullptr) return refusal->status.message();
    if constexpr (std::is_same_v<T, RollbackAnswer>) {
      const Outcome outcome = std::get<T>(answer).outcome;
      if (outcome == Outcome::kCommitted) return "not rolled back: it is committed";
      if (outcome != Outcome::kAborted) return "not rolled back: its outcome is not known";
    }
    return acts::kDone;
  }

  void Enqueue(Waiting waiting);
  void ProposeFirst();
  void Refused(const std::string& chain);

  Node& node_;
  // Entries are proposed one at a time, since each needs the chain hash of the previous one.
  std::deque<Waiting> waiting_;
  std::map<uint64_t, MonotonicTime> under_way_;  // Start times.
  std::map<std::string, size_t> queries_;        // By service, in the hour before queries_expire_.
  MonotonicTime queries_expire_{};
};

}  // namespace assent::coordinator
