#include "coordinator/server/backup/backups.h"

#include <utility>

#include "base/log/log.h"
#include "base/mutant.h"
#include "coordinator/core/recovery/restore.h"

namespace assent::coordinator {

void Backups::Ask(BackupCall& call) {
  if (!node_.Has(LogFeature::kPolicy)) return Prove(call);
  // A full log must not block backups. The server's log still has the event.
  audit_.Note(call.by, acts::Kind::kBackup, "group " + std::to_string(node_.table().group()->group),
              "", acts::kAllowed, [this, call](std::optional<Refusal> no, uint64_t) mutable {
                if (no && no->reason != Reason::kNone) return call.reply(*std::move(no));
                Prove(call);
              });
}

void Backups::Prove(BackupCall& call) {
  if (!node_.Ready()) {
    call.reply(node_.NotLeading());
    return;
  }
  std::vector<Gtrid> ends;
  for (const auto& [gtrid, transaction] : finishing_.all()) {
    if (transaction.core.AllDone()) ends.push_back(gtrid);
  }
  finishing_.ends().Flush();
  auto proved = [this, reply = std::move(call.reply), term = node_.term(),
                 ends = std::move(ends)](Status status) {
    // Encoding a large state is slow, so keep it off the log thread.
    BackupProved event{std::move(status), reply, term, ends};
    if (!node_.PostAndWake([this, event]() mutable { Proved(event); })) reply(Stopping());
  };
  if (MutantOn(Mutant::kBackupUnproved)) {
    proved(Ok());
  } else {
    node_.log().ReadBarrier(std::move(proved));
  }
}

void Backups::Proved(BackupProved& event) {
  if (!event.status.ok()) {
    event.reply(node_.NotLeader(std::move(event.status)));
    return;
  }
  if (!node_.Ready() || event.term != node_.term()) {
    event.reply(
        node_.NotLeader(Unavailable("this coordinator lost leadership: retry at the new leader")));
    return;
  }
  std::erase_if(event.ends,
                [this](const Gtrid& gtrid) { return !finishing_.all().contains(gtrid); });
  if (!event.ends.empty()) {
    waiting_.push_back(std::move(event));
    return;
  }
  const DecisionTable::State& state = node_.table().state();
  BackupAnswer answer{.group = *node_.table().group(),
                      .term = node_.term(),
                      .index = node_.applied_index(),
                      .decisions = CountDecisions(state),
                      .unfinished = state.unfinished.size(),
                      .state = node_.codec().EncodeBackup(state)};
  LogInfo("backup", {{"index", answer.index},
                     {"decisions", answer.decisions},
                     {"unfinished", answer.unfinished},
                     {"bytes", answer.state.size()}});
  event.reply(std::move(answer));
}

void Backups::GiveWaiting() {
  for (BackupProved& waiting : std::exchange(waiting_, {})) Proved(waiting);
}

void Backups::EndsRefused() {
  for (BackupProved& waiting : waiting_) waiting.ends.clear();
  GiveWaiting();
}

void Backups::AnswerWaiting(const Refusal& why) {
  for (BackupProved& waiting : std::exchange(waiting_, {})) waiting.reply(why);
}

void Backups::Record(const BackupTaken& backup) {
  if (node_.Ready() && node_.Has(LogFeature::kMaintenance)) node_.Propose(backup);
}

}  // namespace assent::coordinator
