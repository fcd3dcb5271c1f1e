#include "tests/bench/transfer-src/recovery.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <thread>
#include <utility>

#include "tests/bench/measurement/frozen.h"
#include "tests/bench/measurement/in_parallel.h"
#include "tests/bench/measurement/median.h"
#include "tests/bench/transfer-src/bare_loop.h"
#include "tests/bench/transfer-src/house.h"
#include "tests/bench/workers/sessions.h"
#include "tests/support/monitoring/scrape.h"
#include "tests/support/process/process.h"

namespace assent::bench {
namespace {

using client::AppSession;
using std::chrono::steady_clock;

constexpr int kWorkers = 16;
constexpr std::chrono::milliseconds kLook{20};
constexpr std::chrono::milliseconds kTurn{200};
constexpr std::chrono::minutes kPatience{10};

std::string Insert(int number) {
  return "INSERT INTO transfers VALUES (" + std::to_string(number) + ", 0, 0)";
}

Result<std::string> Run(Postgres& postgres, const std::string& sql) {
  Status started = postgres.Start(sql);
  return started.ok() ? postgres.WaitTold() : started;
}

using PostgresSessions = std::vector<std::unique_ptr<Postgres>>;

// Runs transactions through one agent, one at a time, until it is stopped.
class Newcomer {
 public:
  // `first`: the number of its first transfer.
  Newcomer(const House& house, const Ledger& ledger, int first)
      : client_(house.client), ledger_(ledger), next_(first), thread_([this] { Run(); }) {}
  ~Newcomer() { Stop(); }
  Newcomer(const Newcomer&) = delete;
  Newcomer& operator=(const Newcomer&) = delete;

  void Stop() {
    stopped_ = true;
    if (thread_.joinable()) thread_.join();
  }
  // The number of transactions that are committed or about to be.
  int made() const { return made_; }
  // The median latency. Call after Stop.
  Result<double> Milliseconds() const {
    constexpr size_t kLeast = 5;
    if (took_.size() >= kLeast) return Median(took_);
    return Unavailable("only " + std::to_string(took_.size()) +
                       " transactions ran during recovery: increase --transactions" +
                       (failure_.empty() ? "" : "; " + failure_));
  }
  double slowest() const { return *std::max_element(took_.begin(), took_.end()); }
  std::chrono::duration<double> until_first() const { return until_first_; }

 private:
  void Run() {
    const auto started = steady_clock::now();
    while (!stopped_) {
      const auto began = steady_clock::now();
      if (Status made = Make(); !made.ok()) {
        failure_ = made.message();  // Usually the agent does not serve its database yet.
        std::this_thread::sleep_for(kLook);
        continue;
      }
      const auto now = steady_clock::now();
      if (took_.empty()) until_first_ = now - started;
      took_.push_back(std::chrono::duration<double, std::milli>(now - began).count());
    }
  }
  Status Make() {
    auto transaction = client_.Begin();
    if (!transaction.ok()) return transaction.status();
    client::OpenOptions options;
    options.statements = {{Insert(next_), {}}};
    auto branch = transaction->Open(ledger_.agent, ledger_.connect.resource, options);
    if (!branch.ok()) return branch.status();
    ++next_;
    ++made_;
    const client::CommitResult result = transaction->Commit();
    if (result.committed()) return Ok();
    --made_;
    return Unavailable(result.ToString());
  }

  client::Client client_;
  const Ledger& ledger_;
  int next_;
  std::atomic<bool> stopped_ = false;
  std::atomic<int> made_ = 0;
  std::vector<double> took_;
  std::chrono::duration<double> until_first_{};
  std::string failure_;
  std::thread thread_;
};

class LeftInDoubt {
 public:
  LeftInDoubt(House house, const RecoveryOptions& options)
      : house_(std::move(house)), options_(options) {}

  // `loop`: the baseline. If null, the baseline is the usual latency of new transactions.
  Result<std::vector<Recovered>> Measure(BareLoop* loop);
  Result<std::vector<double>> List();

 private:
  Result<PostgresSessions> OpenPostgres(int count) const;
  // A transaction whose application dies as soon as it is decided.
  Status Leave(Postgres& postgres, int number) const;
  // Counts the transfers in a database, on a session that is already open.
  using Count = std::function<Result<std::string>()>;
  // Called after each poll with the agent's commit count. Its time is not charged to the agent.
  using Between = std::function<Status(int done)>;
  // Measures the time until this agent has committed every transaction in its database.
  Status UntilAllCommitted(const std::string& agent, const Count& committed, Newcomer* beside,
                           const Between& between, Recovered* to) const;
  Status CompareWith(BareLoop& loop, bool in_postgres, const std::string& agent,
                     const Count& committed, Recovered* to) const;
  Status CompareNewcomers(const std::string& agent, const Ledger& ledger, const Count& committed,
                          Recovered* to) const;
  std::array<test_support::AgentProcess*, 2> Agents() const {
    return {&house_.deployment->postgres_agent(), &house_.deployment->mariadb_agent()};
  }

  House house_;
  const RecoveryOptions options_;
};

Result<PostgresSessions> LeftInDoubt::OpenPostgres(int count) const {
  PostgresSessions sessions;
  for (int i = 0; i < count; ++i) {
    auto session = Postgres::Open(house_.in_postgres[0].connect);
    if (!session.ok()) return session.status();
    sessions.push_back(*std::move(session));
  }
  return sessions;
}

Status LeftInDoubt::Leave(Postgres& postgres, int number) const {
  // MariaDB ties a prepared branch to its connection, so each has its own.
  auto mariadb = Mariadb::Open(house_.in_mariadb.connect);
  if (!mariadb.ok()) return mariadb.status();
  const auto dies = [](const std::string& sql) {
    return sql.starts_with("COMMIT PREPARED") || sql.find("XA COMMIT") != std::string::npos;
  };
  const AppSession in_postgres(postgres.backend_pid(),
                               [&](const std::string& sql) -> Result<std::string> {
                                 if (dies(sql)) return Unavailable("the application is gone");
                                 return Run(postgres, sql);
                               });
  const AppSession in_mariadb((*mariadb)->connection_id(), [&](const std::string& sql) {
    return dies(sql) ? Unavailable("the application is gone") : (*mariadb)->Run(sql);
  });
  client::Client client = house_.client;
  auto transaction =
      client.Begin({.branches = {{house_.in_postgres[0].connect.resource, in_postgres, {}},
                                 {house_.in_mariadb.connect.resource, in_mariadb, {}}}});
  if (!transaction.ok()) return transaction.status();
  if (auto done = Run(postgres, Insert(number)); !done.ok()) return done.status();
  if (Status done = (*mariadb)->Run(Insert(number)); !done.ok()) return done;
  const client::CommitResult result =
      transaction->Commit({.ack = client::Acknowledgement::kDecided});
  return result.committed() ? Ok() : Unavailable("not committed: " + result.ToString());
}

// Polls the agent, because frequent queries would cost the database more than the commits do: each
// query scans all prepared transactions for every row.
Status LeftInDoubt::UntilAllCommitted(const std::string& agent, const Count& committed,
                                      Newcomer* beside, const Between& between,
                                      Recovered* to) const {
  double done = 0;
  double first = 0;
  double step = 0;  // The most commits between two polls.
  while (done < options_.transactions) {
    if (to->by_agent > kPatience) return Unavailable("recovery timed out");
    const auto began = steady_clock::now();
    // Polling costs the agent time, so it is frequent only when precise timing matters.
    const bool soon = beside != nullptr || first == 0 || done + 2 * step >= options_.transactions;
    std::this_thread::sleep_for(soon ? kLook : kTurn);
    const double before = done;
    const auto page = test_support::Scrape::From(agent);
    to->by_agent += steady_clock::now() - began;
    if (page.ok()) {
      done = page->Sum("assent_agent_verbs_total", {{"verb", "commit"}, {"answer", "done"}});
    }
    if (beside != nullptr) {
      // Exclude the new transactions, and stop them before the last branches are committed.
      done = std::max(0.0, done - beside->made());
      if (done > 0.98 * options_.transactions) beside->Stop();
    }
    step = std::max(step, done - before);
    if (first == 0) {
      first = done;
      to->until_first = to->by_agent;
    }
    if (Status used = between(static_cast<int>(done)); !used.ok()) return used;
  }
  if (done == first)
    return InvalidArgument("recovery finished before the first sample: increase --transactions");
  to->rate = (done - first) / (to->by_agent - to->until_first).count();
  auto count = committed();
  if (!count.ok()) return count.status();
  if (*count != std::to_string(options_.transactions)) {
    return Internal("the agent committed all branches, but the row count is " + *count);
  }
  return Ok();
}

Status LeftInDoubt::CompareNewcomers(const std::string& agent, const Ledger& ledger,
                                     const Count& committed, Recovered* to) const {
  Newcomer beside(house_, ledger, 10 * options_.transactions);
  Status ended = UntilAllCommitted(
      agent, committed, &beside, [](int) { return Ok(); }, to);
  if (!ended.ok()) return ended;
  Newcomer usual(house_, ledger, 20 * options_.transactions);
  std::this_thread::sleep_for(std::chrono::seconds(3));  // The measurement interval.
  usual.Stop();
  const auto then = beside.Milliseconds();
  const auto now = usual.Milliseconds();
  if (!then.ok() || !now.ok()) return then.ok() ? now.status() : then.status();
  to->beside_ms = *then;
  to->usual_ms = *now;
  to->slowest_ms = beside.slowest();
  to->first_new = beside.until_first();
  return Ok();
}

Result<std::vector<double>> LeftInDoubt::List() {
  if (Status made = CreateTables(house_); !made.ok()) return made;
  auto workers = OpenPostgres(kWorkers);
  if (!workers.ok()) return workers.status();
  Status left = InParallel(kWorkers, options_.transactions, [&](int thread, int i) {
    return Leave(*workers->at(static_cast<size_t>(thread)), i);
  });
  if (!left.ok()) return left;
  std::vector<double> took;
  size_t listed = 0;
  std::string after;
  for (bool more = true; more;) {
    test_support::Argv list = {test_support::OwnBinDir() + "/assentctl",
                               "--endpoint",
                               house_.deployment->coordinator().endpoint(),
                               "in-doubt",
                               "list",
                               "--older-than",
                               "0s",
                               "--json"};
    if (!after.empty()) list.insert(list.end(), {"--after", after});
    const auto began = steady_clock::now();
    auto ran = test_support::Run(list, {}, {}, house_.deployment->dir() + "/list.out", kPatience);
    took.push_back(std::chrono::duration<double, std::milli>(steady_clock::now() - began).count());
    if (!ran.ok()) return ran.status();
    const auto page = nlohmann::json::parse(ran->output, nullptr, /*allow_exceptions=*/false);
    if (!page.is_object() || page["transactions"].empty()) return Internal(ran->output);
    if (!page["unasked"].empty()) return Unavailable(page["unasked"].dump());
    listed += page["transactions"].size();
    after = page["transactions"].back()["gtrid"];
    more = page["more"];
  }
  if (listed == static_cast<size_t>(options_.transactions)) return took;
  return Internal("the pages have " + std::to_string(listed) + " transactions");
}

// A virtual machine's speed changes from second to second, so the agent and the loop alternate,
// each running alone. The loop commits as many branches as the agent did in its last turn.
Status LeftInDoubt::CompareWith(BareLoop& loop, bool in_postgres, const std::string& agent,
                                const Count& committed, Recovered* to) const {
  const test_support::Deployment& parts = *house_.deployment;
  const std::vector<pid_t> of_assent = {parts.postgres().pid(), parts.mariadb().pid(),
                                        parts.coordinator().pid(), parts.postgres_agent().pid(),
                                        parts.mariadb_agent().pid()};
  std::optional<Frozen> by_hand(loop.servers());
  int ended = 0;
  std::chrono::duration<double> last_turn{};
  const auto take_turn = [&](int done) -> Status {
    if (done == ended || (done < options_.transactions && to->by_agent - last_turn < kTurn))
      return Ok();
    last_turn = to->by_agent;
    const Frozen assent(of_assent);
    by_hand.reset();
    const auto took = loop.Commit(in_postgres, std::exchange(ended, done), done);
    by_hand.emplace(loop.servers());
    if (took.ok()) to->by_hand += *took;
    return took.status();
  };
  Status all = UntilAllCommitted(agent, committed, nullptr, take_turn, to);
  to->rate_by_hand = options_.transactions / to->by_hand.count();
  return all;
}

Result<std::vector<Recovered>> LeftInDoubt::Measure(BareLoop* loop) {
  if (Status made = CreateTables(house_); !made.ok()) return made;
  auto workers = OpenPostgres(kWorkers);
  if (!workers.ok()) return workers.status();
  const PostgresSessions& postgres = *workers;
  Status left = InParallel(kWorkers, options_.transactions, [&](int thread, int i) {
    Status prepared = loop == nullptr ? Ok() : loop->Prepare(thread, i, Insert(i));
    return prepared.ok() ? Leave(*postgres[static_cast<size_t>(thread)], i) : prepared;
  });
  if (!left.ok()) return left;
  for (auto* agent : Agents()) agent->Kill9();
  // Only now shorten the grace period, so that the agents may finish the abandoned branches.
  house_.deployment->coordinator().Terminate();
  Status again = house_.deployment->coordinator().Start({{"ASSENT_FINISH_GRACE_MS", "10"}});
  if (!again.ok()) return again;
  auto counting = Mariadb::Open(house_.in_mariadb.connect);
  if (!counting.ok()) return counting.status();
  const std::string count_all =
      "SELECT count(*) FROM transfers WHERE id < " + std::to_string(options_.transactions);
  const Count counts[] = {[&] { return Run(*postgres[0], count_all); },
                          [&] { return (*counting)->Ask(count_all); }};
  std::vector<Recovered> measured{{.database = "postgresql"}, {.database = "mariadb"}};
  for (size_t i = 0; i < measured.size(); ++i) {
    if (Status started = Agents()[i]->Launch(); !started.ok()) return started;
    const std::string agent = Agents()[i]->http_endpoint();
    const Ledger& ledger = i == 0 ? house_.in_postgres[0] : house_.in_mariadb;
    Status ended = loop == nullptr ? CompareNewcomers(agent, ledger, counts[i], &measured[i])
                                   : CompareWith(*loop, i == 0, agent, counts[i], &measured[i]);
    if (!ended.ok()) return ended;
  }
  return measured;
}

Result<House> HouseFor(const RecoveryOptions& options) {
  HouseOptions to;
  to.in_doubt_max = 2 * options.transactions;  // A full database rejects new prepares.
  to.finish_sessions = options.sessions;
  to.finish_grace = std::chrono::minutes(10);
  return StartHouse(to);
}

}  // namespace

Result<std::vector<Recovered>> MeasureRecovery(const RecoveryOptions& options) {
  auto house = HouseFor(options);
  if (!house.ok()) return house.status();
  LeftInDoubt left(*std::move(house), options);
  if (options.beside) return left.Measure(nullptr);
  auto other = HouseFor(options);
  if (!other.ok()) return other.status();
  auto loop = BareLoop::Make(*std::move(other), kWorkers, options.sessions);
  if (!loop.ok()) return loop.status();
  return left.Measure(loop->get());
}

Result<std::vector<double>> MeasureLists(const RecoveryOptions& options) {
  auto house = HouseFor(options);
  if (!house.ok()) return house.status();
  return LeftInDoubt(*std::move(house), options).List();
}

}  // namespace assent::bench
