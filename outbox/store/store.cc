// Implements Store. Every change is a single statement, so a frozen agent holds no row locks.
#include "outbox/store/store.h"

#include <algorithm>
#include <map>

#include "base/concat.h"
#include "base/mutant.h"
#include "base/random.h"
#include "base/utf8_prefix.h"
#include "outbox/store/message_queries.h"
#include "outbox/store/sql_runner.h"

namespace assent::outbox {
namespace {

constexpr size_t kStoredNameBytesMax = 64;
constexpr size_t kStoredReasonBytesMax = 1024;
// Fewer rows gain too little from Dialect::delete_directly.
constexpr size_t kDirectRowsMin = 100;
// Any unlocked key row could be deleted, but updating one is cheaper than inserting it again.
constexpr Milliseconds kKeyRowRetention = std::chrono::minutes(1);

Status CheckStoredName(std::string_view what, const std::string& name) {
  if (!name.empty() && name.size() <= kStoredNameBytesMax) return Ok();
  return InvalidArgument(Concat({"the ", what, " \"", name, "\" has ", std::to_string(name.size()),
                                 " bytes; use 1 to ", std::to_string(kStoredNameBytesMax)}));
}

adapters::Value MillisecondsValue(Milliseconds time) { return static_cast<int64_t>(time.count()); }

class SqlStore final : public Store {
 public:
  SqlStore(const Dialect& dialect, std::unique_ptr<adapters::SqlSession> session)
      : dialect_(dialect), runner_(dialect, std::move(session)) {}

  // ---- The relay ----

  Status Register(const Registration& destination) override {
    if (Status valid = CheckStoredName("destination", destination.name); !valid.ok()) return valid;
    constexpr std::string_view kWhat = "registering a destination";
    const Values values = {destination.name, int64_t{destination.message_bytes_max},
                           destination.service};
    // In InnoDB, even an update that changes nothing waits for serializable publishers.
    const auto same = runner_.Query(
        kWhat,
        "SELECT 1 FROM #destinations WHERE name = $1 AND message_bytes_max = $2 AND service = $3",
        values);
    if (!same.ok() || !same->empty()) return same.status();
    return runner_
        .Change(kWhat,
                "INSERT INTO #destinations VALUES ($1, $2, $3)" +
                    dialect_.on_conflict("name", {"message_bytes_max", "service"}),
                values)
        .status();
  }

  Result<bool> Claim(const std::string& name) override {
    constexpr std::string_view kWhat = "taking the relay's lock";
    const auto taken = runner_.Query(kWhat, dialect_.claim, {name});
    if (!taken.ok()) return taken.status();
    if (IntegerOf(taken->at(0)[0]) == 0) return false;
    const auto limited = runner_.Query(kWhat, dialect_.limit_claim);
    if (!limited.ok()) return limited.status();
    return true;
  }

  Result<std::vector<Message>> Read(const std::string& destination, size_t limit,
                                    bool retries) override {
    auto messages = queries_.Read(destination, limit, retries);
    if (!messages.ok() || messages->empty()) return messages;
    if (Status durable = MakeReadsDurable(destination); !durable.ok()) return durable;
    return messages;
  }

  Status Delete(const std::string& destination, const std::vector<RowId>& rows) override {
    if (rows.empty()) return Ok();
    constexpr std::string_view kWhat = "deleting messages";
    if (dialect_.delete_directly != nullptr && rows.size() >= kDirectRowsMin &&
        rows.size() <= kBatchRows) {
      // After any other result, such as a lock timeout, the general statement decides.
      const auto deleted = runner_.Change(kWhat, dialect_.delete_directly(destination, rows));
      if (deleted.ok() && *deleted == std::ssize(rows)) return Ok();
    }
    return runner_.Change(kWhat, dialect_.delete_rows, {destination, RowList(rows)}).status();
  }

  Status AddBlocks(const std::string& destination, const std::vector<Block>& blocks) override {
    // PostgreSQL refuses to upsert a row twice, and a fixed order prevents deadlocks.
    std::map<std::string_view, const Block*> by_lane;
    for (const Block& block : blocks) by_lane[block.lane] = &block;
    std::vector<const Block*> batch;
    for (auto next = by_lane.begin(); next != by_lane.end(); batch.clear()) {
      while (next != by_lane.end() && batch.size() < kBatchRows) batch.push_back(next++->second);
      if (Status added = InsertBlocks(destination, batch); !added.ok()) return added;
    }
    return Ok();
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
    const auto more_blocks = PruneBlocks();
    if (!more_blocks.ok()) return more_blocks.status();
    return *keys == kBatchRows || *more_blocks;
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

  // ---- Operators ----

  Result<std::vector<Backlog>> Survey() override { return queries_.Survey(); }

  Result<std::vector<Listed>> List(const std::string& destination, bool blocked,
                                   size_t limit) override {
    return queries_.List(destination, blocked, limit);
  }

  Result<std::optional<Listed>> Find(const std::string& destination, int64_t seq) override {
    return queries_.Find(destination, seq);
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

  Status InsertBlocks(const std::string& destination, const std::vector<const Block*>& blocks) {
    Values values = {destination};
    const auto bind = [&values](adapters::Value value) {
      values.push_back(std::move(value));
      return "$" + std::to_string(values.size());
    };
    std::string rows;
    for (const Block* block : blocks) {
      const std::string reason(Utf8Prefix(block->reason, kStoredReasonBytesMax));
      rows +=
          Concat({rows.empty() ? "" : ", ", "($1, ", bind(adapters::Bytes{block->lane}), ", ",
                  bind(block->row.seq), ", ", bind(block->row.id), ", ",
                  bind(int64_t{block->failures}), ", {now} + ",
                  bind(MillisecondsValue(block->pause)), ", ", bind(adapters::Bytes{reason}), ")"});
    }
    return runner_
        .Change("blocking keys",
                "INSERT INTO #blocks VALUES " + rows +
                    dialect_.on_conflict("destination, lane",
                                         {"seq", "id", "failures", "until_ms", "reason"}),
                values)
        .status();
  }

  // A block outlives its row only if the row was deleted manually or before the block was added.
  Result<bool> PruneBlocks() {
    constexpr std::string_view kWhat = "pruning blocks";
    constexpr size_t kBlocksAtOnce = 20;
    const auto orphans = runner_.Query(
        kWhat, Concat({"SELECT destination, lane, id FROM #blocks b WHERE (", kBlockHasRow,
                       ") IS NOT TRUE LIMIT ", std::to_string(kBlocksAtOnce)}));
    if (!orphans.ok()) return orphans.status();
    for (const Values& orphan : *orphans) {
      const auto deleted = runner_.Change(
          kWhat, "DELETE FROM #blocks WHERE destination = $1 AND lane = $2 AND id = $3", orphan);
      if (!deleted.ok()) return deleted.status();
    }
    return orphans->size() == kBlocksAtOnce;
  }

  Result<int64_t> DeleteAndCountSeals(const std::vector<std::string>& tokens) {
    if (tokens.empty()) return int64_t{0};
    return runner_.Change("deleting seals", dialect_.delete_seals, {StringList(tokens)});
  }

  const Dialect& dialect_;
  SqlRunner runner_;
  MessageQueries queries_{runner_};
  std::optional<bool> shows_early_;
};

}  // namespace

std::unique_ptr<Store> MakeStore(std::string_view kind,
                                 std::unique_ptr<adapters::SqlSession> session) {
  return std::make_unique<SqlStore>(kind == "postgresql" ? PostgresDialect() : MysqlDialect(),
                                    std::move(session));
}

}  // namespace assent::outbox
