#include "coordinator/server/backup/backup_points.h"

#include <algorithm>
#include <utility>

#include "base/log/log.h"

namespace assent::coordinator {
namespace {

// For the audit log.
std::string Summary(const BackupPointAnswer& answer) {
  std::string text = answer.unasked.empty() ? acts::kDone : "incomplete";
  for (const UnaskedResource& one : answer.unasked) text += "; " + one.resource + " is missing";
  for (const DatabasePosition& one : answer.positions) {
    text += "; " + one.resource + " " + one.position;
  }
  return text;
}

}  // namespace

void BackupPoints::Make(BackupPointCall& call) {
  if (!node_.Ready()) {
    call.reply(node_.NotLeading());
    return;
  }
  audit_.Begin(call.by, acts::Kind::kBackupPoint, call.name, "",
               [this, call](std::optional<Refusal> no, uint64_t act) mutable {
                 if (no) return call.reply(*std::move(no));
                 Begin(call, act);
               });
}

void BackupPoints::Begin(BackupPointCall& call, uint64_t act) {
  const auto point = std::make_shared<Point>(Point{.call = std::move(call), .act = act});
  barrier_.Begin(
      {.at_rest =
           [this, point](std::function<void()> done) {
             inspections_.AskPositions(
                 [this, point, done = std::move(done)](Inspections::Findings findings) {
                   Told(std::move(findings), &point->answer);
                   done();
                 });
           },
       .over = [this, point](CommitBarrier::Over over) { End(*point, std::move(over)); }});
}

void BackupPoints::Told(Inspections::Findings findings, BackupPointAnswer* answer) const {
  answer->unasked = std::move(findings.unasked);
  for (const auto& [name, served] : node_.Resources()) {
    const auto told = findings.positions.find(name);
    if (told != findings.positions.end()) {
      answer->positions.push_back({name, served.kind, served.server, told->second});
    } else if (std::none_of(answer->unasked.begin(), answer->unasked.end(),
                            [&](const auto& one) { return one.resource == name; })) {
      answer->unasked.push_back(
          {.resource = name,
           .reason = "its agent runs an older version that does not support this request"});
    }
  }
  if (std::ranges::count(answer->unasked, std::string("*"), &UnaskedResource::resource) == 0) {
    node_.NoteCatalogGap(&answer->unasked);
  }
}

void BackupPoints::End(Point& point, CommitBarrier::Over over) {
  point.answer.held = over.held;
  const std::string result = over.refusal ? over.refusal->status.message() : Summary(point.answer);
  LogInfo("backup_point", {{"name", point.call.name}, {"held", over.commits}, {"result", result}});
  if (point.act != 0) audit_.End({.number = point.act, .result = result, .whole = true});
  if (over.refusal) return point.call.reply(*std::move(over.refusal));
  point.call.reply(std::move(point.answer));
}

}  // namespace assent::coordinator
