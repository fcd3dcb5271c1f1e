// Implements Store. Every change is a single statement, so a frozen agent holds no row locks.
#include "outbox/store/store.h"

#include <algorithm>
#include <cctype>

#include "base/concat.h"
#include "base/mutant.h"
#include "base/random.h"
#include "outbox/store/lane_reader.h"
#include "outbox/store/message_changes.h"
#include "outbox/store/message_columns.h"
#include "outbox/store/message_queries.h"
#include "outbox/store/queues.h"
#include "outbox/store/sql_runner.h"

namespace assent::outbox {
namespace {

constexpr size_t kStoredNameBytesMax = 64;
// Any unlocked key row could be deleted, but updating one is cheaper than inserting it again.
constexpr Milliseconds kKeyRowRetention = std::chrono::minutes(1);

Status CheckStoredName(std::string_view what, const std::string& name) {
  if (!name.empty() && name.size() <= kStoredNameBytesMax) return Ok();
  return InvalidArgument(Concat({"the ", what, " \"", name, "\" has ", std::to_string(name.size()),
                                 " bytes; use 1 to ", std::to_string(kStoredNameBytesMax)}));
}

adapters::Value MillisecondsValue(Milliseconds time) { return static_cast<int64_t>(time.count()); }

// The regular expression that a route must match, in the syntax that all databases share. The
// routine appends a tab to the route, because MySQL's `$` also matches before U+2028.
std::string RoutesExpression(const std::vector<std::string>& routes) {
  std::string choices = "^\t";  // No route is empty.
  for (const std::string& route : routes) {
    const bool is_prefix = route.ends_with('*');
    choices += "|^";
    for (const unsigned char c : route.substr(0, route.size() - (is_prefix ? 1 : 0))) {
      if (c < 0x80 && std::ispunct(c) != 0) choices += '\\';
      choices += static_cast<char>(c);
    }
    choices += is_prefix ? "" : "\t";
  }
  return choices;
}

class SqlStore final : public Store {
 public:
  SqlStore(const Dialect& dialect, std::unique_ptr<adapters::SqlSession> session)
      : dialect_(dialect), runner_(dialect, std::move(session)) {}

  // ---- The relay ----

  Status Register(const Registration& destination) override {
    if (Status valid = CheckStoredName("destination", destination.name); !valid.ok()) return valid;
    constexpr std::string_view kWhat = "registering a destination";
    const Result<bool> current = IsCurrent();
    if (!current.ok()) return current.status();
    Values values = {destination.name, int64_t{destination.message_bytes_max}, destination.service};
    std::vector<std::string_view> columns = {"message_bytes_max", "service"};
    if (*current) {
      values.insert(values.end(), {destination.kind, RoutesExpression(destination.routes)});
      columns.insert(columns.end(), {"kind", "routes"});
    }
    std::string same = "SELECT 1 FROM #destinations WHERE name = $1";
    std::string insert = "INSERT INTO #destinations VALUES ($1";
    for (size_t i = 0; i < columns.size(); ++i) {
      same += Concat({" AND ", columns[i], " = $", std::to_string(i + 2)});
      insert += ", $" + std::to_string(i + 2);
    }
    // In InnoDB, even an update that changes nothing waits for serializable publishers.
    const auto found = runner_.Query(kWhat, same, values);
    if (!found.ok() || !found->empty()) return found.status();
    return runner_.Change(kWhat, insert + ")" + dialect_.on_conflict("name", columns), values)
        .status();
  }

  Result<bool> IsCurrent() override { return runner_.HasColumn("#destinations", "kind"); }

  Result<bool> Claim(const std::string& name) override {
    constexpr std::string_view kWhat = "taking the relay's lock";
    const auto taken = runner_.Query(kWhat, dialect_.claim, {name});
    if (!taken.ok()) return taken.status();
    if (IntegerOf(taken->at(0)[0]) == 0) return false;
    const auto limited = runner_.Query(kWhat, dialect_.limit_claim);
    if (!limited.ok()) return limited.status();
    return true;
  }

  Result<Page> Read(const std::string& destination, const ReadRequest& request) override {
    auto page = LaneReader(runner_, destination, request).Read();
    if (!page.ok() || page->rows.empty()) return page;
    if (Status durable = MakeReadsDurable(destination); !durable.ok()) return durable;
    return page;
  }

  Status Settle(const std::string& destination, const Settlement& settlement) override {
    Status status = changes_.Delete(destination, settlement.delivered).status();
    for (const Block& dead : settlement.dead) {
      if (status.ok()) status = changes_.MakeDeadLetter(destination, dead);
    }
    return status.ok() ? changes_.AddBlocks(destination, settlement.blocks) : status;
  }

  Result<std::vector<Seal>> ListSeals(const std::string& after_token, size_t limit) override {
    auto rows =
        runner_.Query("listing seals",
                      "SELECT token, gtrid FROM #seals WHERE token > $1 ORDER BY token LIMIT " +
                          std::to_string(std::min<size_t>(limit, INT32_MAX)),
                      {after_token});
    if (!rows.ok()) return rows.status();
    std::vector<Seal> seals;
    for (Values& row : *rows) seals.push_back({TakeString(row[0]), TakeString(row[1])});
    return seals;
  }

  Status DeleteSeals(const std::vector<std::string>& tokens) override {
    return DeleteAndCountSeals(tokens).status();
  }

  Result<bool> PruneOutbox() override {
    const auto keys =
        runner_.Change("pruning keys", dialect_.prune_keys, {MillisecondsValue(kKeyRowRetention)});
    if (!keys.ok()) return keys.status();
    return *keys == kBatchRows;
  }

  Result<bool> PruneInbox(Milliseconds retention) override {
    const auto deleted =
        runner_.Change("pruning the inbox", dialect_.prune_inbox, {MillisecondsValue(retention)});
    if (!deleted.ok()) return deleted.status();
    return *deleted == kBatchRows;
  }

  // ---- HTTP services ----

  Result<RowId> InsertTry(const std::string& service, const std::string& action,
                          const std::string& payload) override {
    if (Status valid = CheckStoredName("service", service); !valid.ok()) return valid;
    if (Status valid = CheckStoredName("action", action); !valid.ok()) return valid;
    constexpr std::string_view kWhat = "recording a try";
    const std::string id = RandomUuid();
    auto seq = runner_.Query(
        kWhat,
        Concat({"INSERT INTO #outbox (created_ms, payload_bytes, destination, id, token, operation,"
                " action, headers, payload) VALUES ({now}, $1, $2, $3, $3, 'open', $4, '', $5)",
                dialect_.returning_seq}),
        {static_cast<int64_t>(payload.size()), service, id, action, adapters::Bytes{payload}});
    if (seq.ok() && dialect_.returning_seq.empty()) seq = runner_.Query(kWhat, dialect_.select_seq);
    if (!seq.ok()) return seq.status();
    return RowId{.seq = IntegerOf(seq->at(0)[0]), .id = id};
  }

  TryStatements StatementsOfTry(const RowId& row, const std::string& gtrid) const override {
    const auto change = [&](std::string_view from, std::string_view to) {
      return runner_.Translate(
          Concat({"UPDATE #outbox SET operation = '", to,
                  "' WHERE seq = $1 AND id = $2 AND operation = '", from, "'"}),
          {row.seq, row.id});
    };
    return {.confirm = change("open", "confirm"),
            .reopen = change("confirm", "open"),
            .seal = runner_.Translate(
                "INSERT INTO #seals VALUES ($1, $2)" + dialect_.on_conflict("token", {"gtrid"}),
                {row.id, gtrid})};
  }

  Status CancelTries(const std::string& service, Milliseconds age) override {
    return runner_
        .Change("cancelling tries", dialect_.cancel_tries, {service, MillisecondsValue(age)})
        .status();
  }

  Result<std::vector<RowId>> CancelNow(const std::string& service,
                                       const std::vector<RowId>& rows) override {
    constexpr std::string_view kWhat = "cancelling tries";
    std::vector<LaneRow> listed;
    std::string numbers;
    for (const RowId& row : rows) {
      listed.push_back({row});
      numbers += (numbers.empty() ? "" : ", ") + std::to_string(row.seq);
    }
    const auto changed = runner_.Change(kWhat, dialect_.cancel_rows, {service, RowList(listed)});
    if (!changed.ok()) return changed.status();
    auto left = runner_.Query(
        kWhat,
        Concat({"SELECT o.seq, o.id", kFromQueue, "$1 AND o.seq IN (", numbers,
                ") AND o.operation <> 'confirm' AND COALESCE(", OfBlock("failures"),
                ", 0) = 0 AND (SELECT COUNT(*) FROM #pauses WHERE destination = $1) = 0"}),
        {service});
    if (!left.ok()) return left.status();
    std::vector<RowId> pending;
    for (Values& row : *left) pending.push_back({IntegerOf(row[0]), TakeString(row[1])});
    return pending;
  }

  // ---- Operators ----

  Result<std::vector<Backlog>> Survey() override { return queries_.Survey(); }

  Result<std::vector<Listed>> List(const std::string& destination, Listing listing,
                                   size_t limit) override {
    return queries_.List(destination, listing, limit);
  }

  Result<std::optional<Listed>> Find(const std::string& destination, int64_t seq) override {
    return queries_.Find(destination, seq);
  }

  Result<bool> Discard(const std::string& destination, const Listed& row) override {
    const auto deleted =
        DiscardRows(destination, row.dead, {{row.message.row, row.message.lane()}});
    if (!deleted.ok()) return deleted.status();
    return *deleted > 0;
  }

  Result<int64_t> Discard(const std::string& destination, Selection& selection) override {
    const auto rows = queries_.Select(destination, selection);
    if (!rows.ok()) return rows.status();
    if (!rows->empty()) selection.after_lane = rows->back().lane;
    return DiscardRows(destination, selection.kind == Selection::Kind::kDead, *rows);
  }

  Result<int64_t> Replay(const std::string& destination, const std::optional<RowId>& row) override {
    if (row) return changes_.Replay(destination, {{*row}});
    const auto rows = queries_.Select(destination, {Selection::Kind::kDead});
    if (!rows.ok()) return rows.status();
    return changes_.Replay(destination, *rows);
  }

  Result<bool> SetPaused(const std::string& destination, bool paused) override {
    const std::string_view what = paused ? "pausing a destination" : "resuming a destination";
    const auto found =
        runner_.Query(what, "SELECT 1 FROM #destinations WHERE name = $1", {destination});
    if (!found.ok()) return found.status();
    if (found->empty()) return false;
    const auto changed =
        runner_.Change(what,
                       paused ? "INSERT INTO #pauses VALUES ($1)" +
                                    dialect_.on_conflict("destination", {"destination"})
                              : std::string(kResume),
                       {destination});
    if (!changed.ok()) return changed.status();
    return true;
  }

  Result<int64_t> Unblock(const std::string& destination) override {
    return runner_.Change("ending blocks", "UPDATE #blocks SET until_ms = 0 WHERE destination = $1",
                          {destination});
  }

  Result<int64_t> Release(const std::string& gtrid) override {
    // In InnoDB, a DELETE with this condition would wait for the seals of prepared branches.
    auto rows =
        runner_.Query("finding seals", "SELECT token FROM #seals WHERE gtrid = $1", {gtrid});
    if (!rows.ok()) return rows.status();
    std::vector<std::string> tokens;
    for (Values& row : *rows) tokens.push_back(TakeString(row[0]));
    return DeleteAndCountSeals(tokens);
  }

  Result<bool> Unregister(const std::string& destination) override {
    constexpr std::string_view kWhat = "removing a destination";
    const auto deleted =
        runner_.Change(kWhat, "DELETE FROM #destinations WHERE name = $1", {destination});
    if (!deleted.ok()) return deleted.status();
    const auto resumed = runner_.Change(kWhat, kResume, {destination});
    if (!resumed.ok()) return resumed.status();
    return *deleted > 0;
  }

 private:
  static constexpr std::string_view kResume = "DELETE FROM #pauses WHERE destination = $1";

  // A session ends with its server, so success also shows that no crash followed the reads.
  Status MakeReadsDurable(const std::string& destination) {
    constexpr std::string_view kWhat = "waiting until messages are durable";
    if (dialect_.shows_early.empty() || MutantOn(Mutant::kRelayReadsUnflushed)) return Ok();
    if (!shows_early_) {
      const auto early = runner_.Query(kWhat, dialect_.shows_early);
      if (!early.ok()) return early.status();
      shows_early_ = IntegerOf(early->at(0)[0]) != 0;
    }
    return *shows_early_ ? runner_.Change(kWhat, dialect_.flush_log, {destination}).status() : Ok();
  }

  Result<int64_t> DiscardRows(const std::string& destination, bool dead,
                              const std::vector<LaneRow>& rows) {
    auto deleted = changes_.Delete(dead ? DeadQueue(destination) : destination, rows);
    if (!deleted.ok() || dead) return deleted;
    if (Status ended = changes_.EndBlocks(destination, rows); !ended.ok()) return ended;
    return deleted;
  }

  Result<int64_t> DeleteAndCountSeals(const std::vector<std::string>& tokens) {
    if (tokens.empty()) return int64_t{0};
    return runner_.Change("deleting seals", dialect_.delete_seals, {StringList(tokens)});
  }

  const Dialect& dialect_;
  SqlRunner runner_;
  MessageQueries queries_{runner_};
  MessageChanges changes_{runner_};
  std::optional<bool> shows_early_;
};

}  // namespace

std::unique_ptr<Store> MakeStore(std::string_view kind,
                                 std::unique_ptr<adapters::SqlSession> session) {
  return std::make_unique<SqlStore>(kind == "postgresql" ? PostgresDialect() : MysqlDialect(),
                                    std::move(session));
}

}  // namespace assent::outbox
