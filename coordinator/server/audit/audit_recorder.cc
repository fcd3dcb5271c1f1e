#include "coordinator/server/audit/audit_recorder.h"

#include <string_view>
#include <utility>

#include "base/acts/chain.h"
#include "base/log/log.h"
#include "base/utf8_prefix.h"

namespace assent::coordinator {
namespace {

// Only a script can queue this many actions while the log is writing.
constexpr size_t kWaitingMax = 1'000;
// Per text field of an entry. Database messages can be long.
constexpr size_t kTextBytesMax = 2'000;
constexpr uint32_t kRetryMs = 1'000;

void Shorten(std::string* text) {
  if (text->size() > kTextBytesMax) *text = Utf8Prefix(*text, kTextBytesMax) + "...";
}

// Removes and returns the prefix of `list` that fits in one entry, ending at an item boundary if
// possible.
std::string TakePart(std::string* list) {
  constexpr std::string_view kSeparator = "; ";
  if (list->size() <= kTextBytesMax) return std::exchange(*list, "");
  const size_t end = list->rfind(kSeparator, kTextBytesMax);
  const bool fits = end != std::string::npos && end > 0;
  std::string part = list->substr(0, fits ? end : kTextBytesMax);
  list->erase(0, fits ? end + kSeparator.size() : kTextBytesMax);
  return part;
}

}  // namespace

std::optional<Refusal> AuditRecorder::WhyNot(const Operator& by, acts::Kind kind) const {
  if (by.who.empty() || by.named) return std::nullopt;
  if (kind == acts::Kind::kAsk || kind == acts::Kind::kBackup) return std::nullopt;
  if (!acts::NeedsName(kind) && !node_.limits().named_operators) return std::nullopt;
  return Refusal{PermissionDenied(
      std::string(acts::NameOf(kind)) + " requires an operator name for the audit log, but " +
      by.who + " is anonymous: use a client certificate, or call from the coordinator's machine")};
}

void AuditRecorder::Begin(const Operator& by, acts::Kind kind, std::string subject,
                          std::string found, Then then) {
  Note(by, kind, std::move(subject), std::move(found), /*result=*/"", std::move(then));
}

void AuditRecorder::Note(const Operator& by, acts::Kind kind, std::string subject,
                         std::string found, std::string result, Then then) {
  if (by.who.empty() || !node_.leader()) return then(std::nullopt, 0);
  if (!node_.Ready()) return then(node_.NotLeading(), 0);
  if (auto no = WhyNot(by, kind)) return then(std::move(no), 0);
  LogInfo(
      "operator_act",
      {{"who", by.who}, {"act", acts::NameOf(kind)}, {"subject", subject}, {"reason", by.reason}});
  if (!node_.KeepsActs()) return then(std::nullopt, 0);
  if (waiting_.size() >= kWaitingMax) {
    return then(Refusal{ResourceExhausted(std::to_string(kWaitingMax) +
                                          " audit entries are waiting to be logged: retry later"),
                        Reason::kLimit, kRetryMs},
                0);
  }
  Shorten(&found);
  Shorten(&subject);
  Enqueue({.act = {.at_ms = by.at_ms,
                   .kind = kind,
                   .who = by.who,
                   .subject = std::move(subject),
                   .reason = by.reason,
                   .found = std::move(found),
                   .result = std::move(result)},
           .then = std::move(then)});
}

void AuditRecorder::NoteQuery(const Operator& by, std::string resources, std::string sql,
                              Then then) {
  if (node_.now() >= queries_expire_) {
    queries_.clear();
    queries_expire_ = node_.now() + std::chrono::hours(1);
  }
  const size_t count = by.permit.IsService() ? ++queries_[by.permit.principal()->name] : 0;
  if (count > kQueriesPerHour) {
    Shorten(&sql);
    LogInfo("service_query", {{"who", by.who}, {"subject", resources}, {"sql", sql}});
    return then(std::nullopt, 0);
  }
  std::string result = acts::kAllowed;
  if (count == kQueriesPerHour)
    result += "; for further queries in this hour, see service_query in the leader's log";
  Note(by, acts::Kind::kAsk, std::move(resources), std::move(sql), std::move(result),
       std::move(then));
}

void AuditRecorder::End(const ActEnded& ended) {
  const auto since = under_way_.extract(ended.number);
  const acts::Act* begun = node_.table().state().acts.Find(ended.number);
  // The next leader knows of no result.
  if (since.empty() || begun == nullptr || !node_.Ready()) return;
  const auto took =
      std::chrono::duration_cast<std::chrono::milliseconds>(node_.now() - since.mapped());
  acts::Act act{.ends = ended.number,
                .at_ms = begun->at_ms + static_cast<uint64_t>(took.count()),
                .kind = begun->kind,
                .who = begun->who,
                .subject = begun->subject};
  std::string rest = ended.result;
  if (!ended.whole) Shorten(&rest);
  do {
    act.result = ended.whole ? TakePart(&rest) : std::exchange(rest, "");
    Enqueue({.act = act, .then = [](const std::optional<Refusal>&, uint64_t) {}});
  } while (!rest.empty());
}

void AuditRecorder::Enqueue(Waiting waiting) {
  waiting_.push_back(std::move(waiting));
  if (waiting_.size() == 1) ProposeFirst();
}

void AuditRecorder::ProposeFirst() {
  const AuditState& known = node_.table().state().acts;
  acts::Act& act = waiting_.front().act;
  act.number = known.next_number();
  if (act.ends == 0 && !act.result.empty()) act.ends = act.number;
  act.chain = acts::ChainOf(known.chain(), act);
  node_.Propose(act, [this, chain = act.chain] { Refused(chain); });
}

void AuditRecorder::Applied(const acts::Act& act) {
  if (waiting_.empty() || waiting_.front().act != act) return;  // Of an earlier leader.
  const Then then = std::move(waiting_.front().then);
  waiting_.pop_front();
  if (!waiting_.empty()) ProposeFirst();
  if (act.ends == 0) under_way_.emplace(act.number, node_.now());
  then(std::nullopt, act.number);
}

void AuditRecorder::Refused(const std::string& chain) {
  if (waiting_.empty() || waiting_.front().act.chain != chain) return;  // Of an earlier term.
  const Then then = std::move(waiting_.front().then);
  waiting_.pop_front();
  if (!waiting_.empty()) ProposeFirst();
  then(Refusal{Unavailable("the log refused the record, and nothing was done: retry"),
               Reason::kNone, kRetryMs},
       0);
}

void AuditRecorder::OnLeadershipLost(const Refusal& why) {
  under_way_.clear();
  for (const Waiting& waiting : std::exchange(waiting_, {})) waiting.then(why, 0);
}

void AuditRecorder::Show(ActsCall& call) const {
  const AuditState& acts = node_.table().state().acts;
  ActsAnswer answer{.audit = node_.KeepsActs(), .before = acts.before};
  for (auto act = acts.kept.rbegin(); act != acts.kept.rend(); ++act) {
    if (call.before != 0 && act->number >= call.before) continue;
    if (answer.acts.size() == call.limit) {
      answer.more = true;
      answer.before = act->chain;
      break;
    }
    answer.acts.push_back(*act);
  }
  call.reply(std::move(answer));
}

}  // namespace assent::coordinator
