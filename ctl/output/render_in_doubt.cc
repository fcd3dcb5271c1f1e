#include "ctl/output/render_in_doubt.h"

#include <algorithm>

#include "base/ids.h"
#include "base/visible.h"
#include "ctl/output/json_text.h"
#include "ctl/output/manual_sql.h"
#include "ctl/output/render.h"
#include "ctl/output/table.h"

namespace assent::ctl {
namespace {

std::string FoundName(v1::BranchInspection::Found found) {
  return found == v1::BranchInspection::FOUND_UNSPECIFIED ? ""
                                                          : v1::BranchInspection::Found_Name(found);
}

std::string Ago(uint64_t ms) { return ms == 0 ? "-" : Duration(ms) + " ago"; }

const v1::BranchInspection* InspectionOf(const v1::InDoubtTransaction& transaction,
                                         const std::string& gid) {
  for (const v1::BranchInspection& one : transaction.inspections()) {
    if (one.gid() == gid) return &one;
  }
  return nullptr;
}

bool HasEnded(const v1::Branch& branch) {
  return branch.state() == v1::BRANCH_STATE_COMMITTED ||
         branch.state() == v1::BRANCH_STATE_ROLLED_BACK ||
         branch.state() == v1::BRANCH_STATE_READ_ONLY;
}

std::string DatabaseText(const v1::BranchInspection* inspection) {
  if (inspection == nullptr) return "-";
  switch (inspection->found()) {
    case v1::BranchInspection::PREPARED:
      return inspection->prepared_ms() == 0 ? "prepared"
                                            : "prepared " + Ago(inspection->prepared_ms());
    case v1::BranchInspection::ATTACHED:
      return "prepared, held by session " + Visible(inspection->session());
    case v1::BranchInspection::COMMITTED:
      return "committed";
    case v1::BranchInspection::ROLLED_BACK:
      return "rolled back";
    default:
      return "unknown";
  }
}

std::string LocksText(const v1::BranchInspection* inspection) {
  if (inspection == nullptr) return "-";
  std::string text;
  for (const v1::HeldLock& lock : inspection->locks()) {
    if (text.find(lock.table()) == std::string::npos) {
      text += (text.empty() ? "" : ",") + Visible(lock.table());
    }
  }
  if (inspection->rows_locked() > 0) {
    text += (text.empty() ? "" : ", ") + Plural(inspection->rows_locked(), "row");
  }
  return text.empty() ? "-" : text;
}

std::string WaitersText(const v1::BranchInspection* inspection) {
  if (inspection == nullptr || inspection->waiting_count() == 0) return "-";
  std::string text = Plural(inspection->waiting_count(), "session");
  if (inspection->waiting_size() > 0) {
    const uint64_t longest = inspection->waiting(0).waiting_ms();
    text += " for " + (longest == 0 ? "an unknown time" : Duration(longest));
  }
  return inspection->among() > 1
             ? text + " (with " + std::to_string(inspection->among() - 1) + " others)"
             : text;
}

template <typename Unasked>
std::string UnaskedText(const Unasked& unasked) {
  std::string text;
  for (const v1::UnaskedResource& one : unasked) {
    if (one.resource() == "*") {
      text += Visible(one.reason()) + "\n";
      continue;
    }
    text += "resource " + Visible(one.resource()) + " could not be queried" +
            (one.agent_id().empty() ? "" : " (agent " + Visible(one.agent_id()) + ")") + ": " +
            Visible(one.reason()) + "\n";
  }
  return text.empty() ? "" : "\n" + text;
}

template <typename Unasked>
std::string EmptyListText(const char* all_clear, const Unasked& unasked) {
  if (unasked.empty()) return all_clear;
  return "unknown: a database that was not queried may hold prepared branches\n" +
         UnaskedText(unasked);
}

void AddDatabase(const v1::BranchInspection& inspection, std::vector<Cells>* rows) {
  rows->push_back({"database", DatabaseText(&inspection) + "; " + Visible(inspection.evidence())});
  if (inspection.among() > 1) {
    rows->push_back({"", "the following covers this branch and " +
                             Plural(inspection.among() - 1, "other") +
                             ", which the database cannot distinguish"});
  }
  for (const v1::HeldLock& lock : inspection.locks()) {
    rows->push_back({"locks", Visible(lock.table()) + ": " + Visible(lock.mode())});
  }
  if (inspection.rows_locked() > 0) {
    rows->push_back({"locks", Plural(inspection.rows_locked(), "row")});
  }
  if (inspection.uncleaned() > 0) {
    rows->push_back({"old rows", "from the last " + Plural(inspection.uncleaned(), "transaction") +
                                     " cannot be removed"});
  }
  if (!inspection.untold().empty()) rows->push_back({"not shown", Visible(inspection.untold())});
}

std::string WaitersTable(const v1::BranchInspection& inspection) {
  if (inspection.waiting_count() == 0) return "";
  std::vector<Cells> rows = {{"WAITING", "SESSION", "USER", "STATEMENT"}};
  bool perhaps = false;
  for (const v1::WaitingSession& one : inspection.waiting()) {
    perhaps = perhaps || one.perhaps();
    const std::string waited = one.waiting_ms() == 0 ? "unknown" : Duration(one.waiting_ms());
    rows.push_back({waited + (one.perhaps() ? " *" : ""), OrDash(one.session()), OrDash(one.user()),
                    OrDash(one.statement())});
  }
  std::string text = "  " + Plural(inspection.waiting_count(), "session") + " blocked:\n";
  text += Table(rows, "    ");
  const auto shown = static_cast<uint64_t>(inspection.waiting_size());
  if (inspection.waiting_count() > shown) {
    text += "    and " + std::to_string(inspection.waiting_count() - shown) + " more\n";
  }
  if (perhaps)
    text += "    * the database does not identify the lock holder; it may be this branch\n";
  return text;
}

std::string ResourceOf(const std::string& gid) {
  Result<Gid> parsed = ParseGid(gid);
  return parsed.ok() ? parsed->bqual.resource : Visible(gid);
}

std::string ActText(v1::ResolvedBranch::Act act) {
  switch (act) {
    case v1::ResolvedBranch::ROLL_BACK:
      return "rolled back";
    case v1::ResolvedBranch::COMMIT:
      return "committed";
    default:
      return "left unchanged";
  }
}

// ---- JSON ---------------------------------------------------------------------------------------

template <typename Message>
void AddAdvice(const Message& message, Json* object) {
  if (!message.has_advice()) return;
  (*object)["advice"] = {{"action", v1::Advice::Action_Name(message.advice().action())},
                         {"reason", message.advice().reason()}};
}

Json InspectionObject(const v1::BranchInspection& inspection) {
  Json object = {{"found", FoundName(inspection.found())},
                 {"evidence", inspection.evidence()},
                 {"prepared_ms", inspection.prepared_ms()},
                 {"session", inspection.session()},
                 {"rows_locked", inspection.rows_locked()},
                 {"waiting_count", inspection.waiting_count()},
                 {"uncleaned_transactions", inspection.uncleaned()},
                 {"among", std::max<uint32_t>(1, inspection.among())},
                 {"untold", inspection.untold()}};
  Json& locks = object["locks"] = Json::array();
  for (const v1::HeldLock& lock : inspection.locks()) {
    locks.push_back({{"table", lock.table()}, {"mode", lock.mode()}, {"rows", lock.rows()}});
  }
  Json& waiting = object["waiting"] = Json::array();
  for (const v1::WaitingSession& one : inspection.waiting()) {
    waiting.push_back({{"session", one.session()},
                       {"user", one.user()},
                       {"statement", one.statement()},
                       {"waiting_ms", one.waiting_ms()},
                       {"perhaps", one.perhaps()}});
  }
  return object;
}

}  // namespace

// ---- In doubt -----------------------------------------------------------------------------------

bool HasPreparedBranch(const v1::InDoubtTransaction& transaction) {
  return std::ranges::any_of(transaction.inspections(), [](const v1::BranchInspection& one) {
    return one.found() == v1::BranchInspection::PREPARED ||
           one.found() == v1::BranchInspection::ATTACHED;
  });
}

std::string InDoubtText(const v1::ListInDoubtReply& reply) {
  if (reply.transactions().empty()) return EmptyListText("nothing is in doubt\n", reply.unasked());
  std::vector<Cells> rows = {
      {"GTRID", "RESOURCE", "DECIDED", "STATE", "DATABASE", "LOCKS", "BLOCKED SESSIONS"}};
  for (const v1::InDoubtTransaction& one : reply.transactions()) {
    const v1::Transaction& transaction = one.transaction();
    for (const v1::Branch& branch : transaction.branches()) {
      if (HasEnded(branch)) continue;
      const v1::BranchInspection* inspection = InspectionOf(one, branch.gid());
      rows.push_back({Visible(transaction.gtrid()), OrDash(branch.resource()),
                      Ago(one.decided_ms()), Name(branch.state()), DatabaseText(inspection),
                      LocksText(inspection), WaitersText(inspection)});
    }
  }
  std::string text = Table(rows) + UnaskedText(reply.unasked());
  if (reply.more()) {
    text += "\nmore results: --after " +
            Visible(reply.transactions(reply.transactions_size() - 1).transaction().gtrid()) + "\n";
  }
  return text;
}

std::string InDoubtDetails(const v1::ListInDoubtReply& reply) {
  std::string text;
  for (const v1::InDoubtTransaction& one : reply.transactions()) {
    const v1::Transaction& transaction = one.transaction();
    std::vector<Cells> head = {{"gtrid", Visible(transaction.gtrid())},
                               {"state", Name(transaction.state())},
                               {"outcome", Name(transaction.outcome())}};
    if (!transaction.label().empty()) head.push_back({"label", Visible(transaction.label())});
    if (one.decided_ms() > 0) head.push_back({"decided", Ago(one.decided_ms())});
    if (one.has_advice()) head.push_back({"advice", AdviceText(one.advice())});
    text += Table(head);
    for (const v1::Branch& branch : transaction.branches()) {
      text += "\nbranch " + Visible(branch.resource()) + "  " + Name(branch.state()) + "\n";
      std::vector<Cells> rows = {{"gid", Visible(branch.gid())}};
      if (!branch.detail().empty()) rows.push_back({"detail", Visible(branch.detail())});
      const v1::BranchInspection* inspection = InspectionOf(one, branch.gid());
      if (inspection != nullptr) AddDatabase(*inspection, &rows);
      text += Table(rows, "  ");
      if (inspection != nullptr) text += WaitersTable(*inspection);
    }
    if (one.has_advice() && DecisionIsLost(transaction) && HasPreparedBranch(one)) {
      text += "\nNext: " + NextStep(one.advice(), transaction.gtrid()) + "\n";
    } else if (transaction.state() == v1::STATE_HEURISTIC) {
      text += "\nManual resolution is required: assentctl show " + Visible(transaction.gtrid()) +
              " has the SQL\n";
    }
  }
  return text + UnaskedText(reply.unasked());
}

std::string InDoubtJson(const v1::ListInDoubtReply& reply) {
  Json object;
  Json& transactions = object["transactions"] = Json::array();
  for (const v1::InDoubtTransaction& one : reply.transactions()) {
    const v1::Transaction& transaction = one.transaction();
    Json item = {{"gtrid", transaction.gtrid()},
                 {"state", Name(transaction.state())},
                 {"outcome", Name(transaction.outcome())},
                 {"label", transaction.label()},
                 {"decided_ms", one.decided_ms()}};
    Json& branches = item["branches"] = Json::array();
    for (const v1::Branch& branch : transaction.branches()) {
      const v1::BranchInspection* inspection = InspectionOf(one, branch.gid());
      branches.push_back(
          {{"gid", branch.gid()},
           {"resource", branch.resource()},
           {"kind", branch.kind()},
           {"state", Name(branch.state())},
           {"detail", branch.detail()},
           {"evidence", branch.evidence()},
           {"database", inspection == nullptr ? Json(nullptr) : InspectionObject(*inspection)}});
    }
    AddAdvice(one, &item);
    transactions.push_back(std::move(item));
  }
  object["more"] = reply.more();
  object["unasked"] = UnaskedArray(reply.unasked());
  return Dump(object);
}

// ---- Orphans ------------------------------------------------------------------------------------

std::string OrphansText(const v1::ListOrphansReply& reply) {
  if (reply.orphans().empty()) return EmptyListText("no orphans\n", reply.unasked());
  std::string text;
  for (const v1::Orphan& orphan : reply.orphans()) {
    std::vector<Cells> rows = {{"listed by", OrDash(orphan.listed_by())}};
    if (orphan.prepared_ms() > 0) rows.push_back({"prepared", Ago(orphan.prepared_ms())});
    rows.push_back({"reason", Visible(orphan.reason())});
    v1::Branch branch;
    branch.set_gid(orphan.gid());
    branch.set_kind(orphan.kind());
    rows.push_back({"advice", AdviceText(orphan.advice())});
    if (std::ranges::count(orphan.advice().replaced(), orphan.gid()) > 0) {
      rows.push_back(
          {"", "this attempt was replaced, so committing the transaction rolls it back"});
    }
    if (const Result<Gid> gid = ParseGid(orphan.gid()); gid.ok()) {
      rows.push_back({"next", NextStep(orphan.advice(), ToString(gid->gtrid))});
    }
    const v1::Outcome advised = AdvisedOutcome(orphan.advice(), orphan.gid());
    for (const ManualSql& sql : ManualSqlFor(branch)) {
      if (advised == v1::OUTCOME_UNKNOWN) break;
      rows.push_back({"manual SQL", advised == v1::OUTCOME_COMMITTED ? sql.commit : sql.rollback});
    }
    text += Visible(orphan.gid()) + "\n" + Table(rows, "  ");
  }
  return text + UnaskedText(reply.unasked());
}

std::string OrphansJson(const v1::ListOrphansReply& reply) {
  Json object;
  Json& orphans = object["orphans"] = Json::array();
  for (const v1::Orphan& orphan : reply.orphans()) {
    orphans.push_back({{"gid", orphan.gid()},
                       {"listed_by", orphan.listed_by()},
                       {"kind", orphan.kind()},
                       {"prepared_ms", orphan.prepared_ms()},
                       {"reason", orphan.reason()}});
    AddAdvice(orphan, &orphans.back());
  }
  object["unasked"] = UnaskedArray(reply.unasked());
  return Dump(object);
}

// ---- Resolve ------------------------------------------------------------------------------------

std::string ResolveText(const v1::ResolveReply& reply) {
  std::vector<Cells> rows = {{"BRANCH", "PLANNED RESULT", "REASON"}};
  for (const v1::ResolvedBranch& branch : reply.branches()) {
    rows.push_back({ResourceOf(branch.gid()), ActText(branch.act()), Visible(branch.why())});
  }
  const std::string breaks =
      reply.breaks().empty() ? "" : "BREAKS ATOMICITY: " + Visible(reply.breaks()) + "\n";
  const std::string advice =
      reply.has_advice() ? "advice  " + AdviceText(reply.advice()) + "\n" : "";
  return Table(rows) + advice + breaks + UnaskedText(reply.unasked());
}

std::string ResolvedText(const v1::ResolveReply& reply) {
  std::vector<Cells> rows;
  for (const v1::ResolvedBranch& branch : reply.branches()) {
    if (branch.act() == v1::ResolvedBranch::NOTHING) continue;
    const bool ended = branch.state() != v1::BRANCH_STATE_UNSPECIFIED;
    rows.push_back({ResourceOf(branch.gid()), ended ? Name(branch.state()) : "NOT YET",
                    Visible(branch.detail())});
  }
  return Table(rows);
}

std::string ResolveJson(const v1::ResolveReply& reply) {
  Json object;
  Json& branches = object["branches"] = Json::array();
  for (const v1::ResolvedBranch& branch : reply.branches()) {
    branches.push_back({{"gid", branch.gid()},
                        {"act", v1::ResolvedBranch::Act_Name(branch.act())},
                        {"why", branch.why()},
                        {"state", Name(branch.state())},
                        {"detail", branch.detail()}});
  }
  AddAdvice(reply, &object);
  object["plan"] = reply.plan();
  object["breaks"] = reply.breaks();
  object["asked_by"] = reply.asked_by();
  object["approve_within_ms"] = reply.approve_within_ms();
  object["unasked"] = UnaskedArray(reply.unasked());
  return Dump(object);
}

}  // namespace assent::ctl
