#include "coordinator/server/history/history_commands.h"

namespace assent::coordinator {

std::optional<Refusal> HistoryCommands::WhyNot(const std::string& resource) const {
  if (!node_.Ready()) return node_.NotLeading();
  if (!node_.HasResource(resource)) return node_.UnknownResource(resource);
  if (node_.Has(LogFeature::kHistory)) return std::nullopt;
  return Refusal{FailedPrecondition("no history is recorded until every coordinator is upgraded")};
}

void HistoryCommands::Accept(AcceptResourceCall& call) {
  if (auto refusal = WhyNot(call.resource)) return call.reply(*std::move(refusal));
  const history::Report* server = nullptr;
  std::string found;
  for (const auto& [id, link] : node_.agents().links()) {
    if (link.StandingOf(call.resource) != Standing::kRefused) continue;
    if (!call.agent.empty() && link.hello.agent_id != call.agent) continue;
    const history::Report& report = histories_.Find(call.resource)->observers().at(id).report;
    if (server != nullptr && !IsSameRun(*server, report)) {
      return call.reply(Refusal{FailedPrecondition(
          "resource " + call.resource + " has several refused servers: choose one with --agent")});
    }
    server = &report;
    found = link.WhyRefused(call.resource);
  }
  if (server == nullptr) {
    return call.reply(
        Refusal{NotFound("resource " + call.resource + " has no refused server" +
                         (call.agent.empty() ? "" : " at agent '" + call.agent + "'") +
                         "; see `assentctl status`")});
  }
  audit_.Around<AcceptResourceCall>(
      call, acts::Kind::kAcceptResource, call.resource, found,
      [this, server = *server](AcceptResourceCall& recorded) {
        if (Begin(recorded.resource, server.now.run, std::move(recorded.reply))) {
          histories_.Change(recorded.resource)->Accept(server);
        }
      });
}

void HistoryCommands::Clear(ClearResourceCall& call) {
  if (auto refusal = WhyNot(call.resource)) return call.reply(*std::move(refusal));
  const Loss* loss = node_.table().state().histories.FindLoss(call.resource);
  if (loss == nullptr) {
    return call.reply(
        Refusal{NotFound("resource " + call.resource + " has no finding of lost commits")});
  }
  const HistoryChange change{.kind = HistoryChange::Kind::kClear,
                             .resource = call.resource,
                             .loss = {.version = loss->version}};
  audit_.Around<ClearResourceCall>(call, acts::Kind::kClearResource, call.resource, loss->cause,
                                   [this, change](ClearResourceCall& recorded) {
                                     if (Begin(recorded.resource, "", std::move(recorded.reply)))
                                       node_.Propose(change);
                                   });
}

void HistoryCommands::List(TornCall& call) const {
  constexpr size_t kPage = 1'000;
  if (auto refusal = WhyNot(call.resource)) return call.reply(*std::move(refusal));
  const Loss* loss = node_.table().state().histories.FindLoss(call.resource);
  if (loss == nullptr) return call.reply(TornAnswer{});
  call.reply(TornAnswer{ListTorn(node_.table(), *loss, call.after, kPage), loss->cause});
}

void HistoryCommands::Applied(const HistoryChange& change, bool accepted) {
  const auto found = pending_.find(change.resource);
  if (found == pending_.end()) return;
  const std::string& run = found->second.run;
  if (run.empty() ? change.kind != HistoryChange::Kind::kClear : change.generation.run != run)
    return;
  if (accepted) return End(change.resource, HistoryAnswer{});
  End(change.resource, Refusal{FailedPrecondition("the history of resource " + change.resource +
                                                  " has changed meanwhile: look again")});
}

void HistoryCommands::Fail(const Refusal& why) {
  while (!pending_.empty()) End(std::string(pending_.begin()->first), why);
}

bool HistoryCommands::Begin(const std::string& resource, std::string run,
                            Reply<HistoryAnswer> reply) {
  if (pending_.contains(resource)) {
    reply(Refusal{FailedPrecondition("another command on " + resource + " is in progress: retry")});
    return false;
  }
  const TimerQueue::Id timeout =
      node_.timers().Add(node_.now() + 2 * HistoryWatch::kAnswerTimeout, [this, resource] {
        End(resource,
            Refusal{FailedPrecondition(
                "the database or the log did not answer in time: see `assentctl status`")});
      });
  pending_.emplace(resource, Pending{std::move(reply), std::move(run), timeout});
  return true;
}

void HistoryCommands::End(const std::string& resource, const Answer<HistoryAnswer>& answer) {
  const auto pending = pending_.extract(resource);
  node_.timers().Cancel(pending.mapped().timeout);
  if (HistoryWatch* watch = histories_.Change(resource)) watch->Accept(std::nullopt);
  pending.mapped().reply(answer);
}

}  // namespace assent::coordinator
