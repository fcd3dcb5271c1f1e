#include "adapters/mysql/branch/routines.h"

#include <utility>

#include "adapters/mysql/sql/values.h"
#include "base/concat.h"

namespace assent::adapters::mysql {
namespace {

// Work with literal values never recurs, so the counts are cleared at this many entries.
constexpr size_t kCountedMax = 64;
constexpr int kRuledOut = -1;
constexpr size_t kKeyBytesMax = 2 * StatementCache::kKeyBytesMax;

}  // namespace

Routine* Routines::For(Connection& connection, const std::vector<Statement>& statements,
                       const std::vector<Binding>& bindings, size_t verbs) {
  ++asked_;
  last_ = std::to_string(verbs);
  for (size_t i = 0; i < statements.size(); ++i) {
    const std::string& sql = statements[i].sql;
    last_ += Concat({" ", std::to_string(sql.size()), " ", std::to_string(bindings[i].size()), " ",
                     sql, bindings[i].types()});
  }
  if (const auto made = made_.find(last_); made != made_.end()) {
    made->second.used = asked_;
    return made->second.routine.get();
  }
  if (statements.size() > kStatementsMax || last_.size() > kKeyBytesMax) {
    WorkOver();
    return nullptr;
  }
  if (times_.size() >= kCountedMax && !times_.contains(last_)) times_.clear();
  if (const int times = times_[last_]; times < kTimes) {
    if (times != kRuledOut) steps_left_ = statements.size();
    return nullptr;
  }
  if (!MakeRoom(connection, statements.size() + 1)) return nullptr;
  std::unique_ptr<Routine> routine = Routine::Make(connection, asked_, statements, bindings, verbs);
  if (routine == nullptr) {
    RuleOut(connection);
    return nullptr;
  }
  times_.erase(last_);
  return made_.emplace(last_, CachedRoutine{std::move(routine), asked_})
      .first->second.routine.get();
}

void Routines::NoteStepSucceeded() {
  if (steps_left_ > 0 && --steps_left_ == 0) ++times_[last_];
}

void Routines::WorkOver() {
  last_.clear();
  steps_left_ = 0;
}

void Routines::RuleOut(Connection& connection) {
  if (last_.empty()) return;
  if (auto made = made_.extract(last_)) made.mapped().routine->Drop(connection);
  times_[last_] = kRuledOut;
  WorkOver();
  connection.statements().SetAside(Prepared());
}

void Routines::Forget(Connection& connection) {
  *this = {};
  connection.statements().SetAside(0);
}

size_t Routines::Prepared() const {
  size_t prepared = 0;
  for (const auto& [key, made] : made_) prepared += made.routine->size();
  return prepared;
}

bool Routines::MakeRoom(Connection& connection, size_t wanted) {
  const auto fits = [&] { return Prepared() + wanted <= kPreparedMax; };
  for (auto made = made_.begin(); made != made_.end() && !fits();) {
    if (asked_ - made->second.used <= kStale) {
      ++made;
      continue;
    }
    made->second.routine->Drop(connection);
    made = made_.erase(made);
  }
  connection.statements().SetAside(Prepared() + (fits() ? wanted : 0));
  return fits();
}

}  // namespace assent::adapters::mysql
