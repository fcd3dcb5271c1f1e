// Puts what operators do on record before it is done, and behind it what came of it.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "coordinator/server/state/node.h"

#include "coordinator/server/audit/messages.h"
#include "coordinator/server/transactions/messages.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class AuditRecorder {
 public:
  // Hears the act's number, to be handed to End; 0: it leaves no record. Or why it may not be done.
  using Then = std::function<void(std::optional<Refusal> no, uint64_t number)>;

  explicit AuditRecorder(Node& node) : node_(node) {}

  // Some acts need somebody with a name; so do those that go on with one and leave no record.
  std::optional<Refusal> WhyNot(const Operator& by, acts::Kind kind) const;

  // `found`: what was there before, and what is to be done. `then` runs once. Where this node does
  // not lead, or the program itself asks, it runs at once: who goes on from there says why not.
  void Begin(const Operator& by, acts::Kind kind, std::string subject, std::string found,
             Then then);
  void End(const ActEnded& ended);
  // Both in one entry, for what changes nothing: a resolution that has begun would count as
  // ordered.
  void Note(const Operator& by, acts::Kind kind, std::string subject, std::string found,
            std::string result, Then then);

  // The same around a whole call: what it answers is the result.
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
              // The log's thread may be the one that answers.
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
  void LeadLost(const Refusal& why);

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
  // One at a time is on its way to the log, since each needs the chain of the one before.
  std::deque<Waiting> waiting_;
  std::map<uint64_t, MonotonicTime> under_way_;  // Since when.
};

}  // namespace assent::coordinator
