#include "tests/simulation/outbox/outbox_simulation.h"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <iterator>
#include <optional>
#include <utility>

namespace assent::simulation {
namespace {

using outbox::Milliseconds;
using outbox::Receipt;

constexpr int kFaultsMs = 20'000;
constexpr int kCalmMs = 150'000;  // More than two of the longest backoffs.
// Small, so that a few stuck rows fill a page.
constexpr size_t kPageRows = 6;

}  // namespace

OutboxSimulation::Met& OutboxSimulation::Met::operator+=(const Met& other) {
  delivered += other.delivered;
  duplicates += other.duplicates;
  blocks += other.blocks;
  parked += other.parked;
  dead += other.dead;
  crashes += other.crashes;
  late_commits += other.late_commits;
  return *this;
}

std::string OutboxSimulation::Run() {
  calm_at_ = now_ + Milliseconds(kFaultsMs);
  parks_ = Chance(70);
  attempts_max_ = Chance(30) ? 3 : 0;
  for (int i = 0; i < 120; ++i) After(Draw(kFaultsMs), [this] { Publish(); });
  for (int i = 0; i < 6; ++i) After(Draw(kFaultsMs), [this] { InjectFault(); });
  Restart(0);
  if (focus_ == Focus::kTwoRelays) Restart(1);
  while (violation_.empty() && now_ < calm_at_ + Milliseconds(kCalmMs)) {
    auto task = tasks_.extract(tasks_.begin());
    now_ = task.key();
    task.mapped()();
  }
  CheckLiveness();
  return violation_;
}

void OutboxSimulation::After(int ms, std::function<void()> task) {
  tasks_.emplace(now_ + Milliseconds(ms), std::move(task));
}

void OutboxSimulation::Fail(const std::string& what, int64_t seq) {
  if (violation_.empty()) violation_ = what + ": message " + std::to_string(seq);
}

void OutboxSimulation::InjectFault() {
  if (Chance(40)) {
    down_until_ = now_ + Milliseconds(Draw(4'000));
    return;
  }
  ++met_.crashes;
  Restart(focus_ == Focus::kTwoRelays ? static_cast<size_t>(Draw(1)) : 0);
}

// A transaction locks its key, takes its numbers, and ends later.
void OutboxSimulation::Publish() {
  std::optional<std::string> key;
  if (Chance(80)) key = "k" + std::to_string(Draw(9));
  if (key && !locked_keys_.insert(*key).second) return After(20, [this] { Publish(); });
  std::vector<int64_t> rows;
  for (int count = 1 + Draw(2); count > 0; --count) {
    const int64_t seq = std::ssize(facts_) + 1;
    facts_[seq] = {.message = {.row = {seq, "m" + std::to_string(seq)}, .key = key},
                   .poison = Draw(key ? 149 : 19) == 0};
    if (!key && Chance(50)) facts_[seq].message.operation = outbox::Operation::kCancel;
    rows.push_back(seq);
  }
  After(Draw(400), [this, rows, key] {
    if (Chance(85)) Commit(rows, /*distributed=*/Chance(50));
    if (key) locked_keys_.erase(*key);
  });
}

void OutboxSimulation::Commit(const std::vector<int64_t>& rows, bool distributed) {
  const bool stuck = distributed && Chance(3);
  met_.late_commits += rows.front() < highest_committed_ ? 1 : 0;
  highest_committed_ = std::max(highest_committed_, rows.back());
  for (const int64_t seq : rows) {
    Fact& fact = facts_[seq];
    fact.committed = true;
    fact.everywhere = !distributed;
    fact.stuck = stuck;
    fact.message.sealed_by = distributed ? "g" + std::to_string(rows.front()) : "";
    commit_order_[fact.message.lane()].push_back(seq);
    table_.insert(seq);
    if (!distributed || stuck) continue;
    After(Draw(Chance(15) ? 5'000 : 200), [this, &fact] {
      fact.everywhere = true;
      After(Draw(50), [&fact] { fact.message.sealed_by.clear(); });
    });
  }
}

// As Store::Read does it.
outbox::Page OutboxSimulation::Read(const outbox::ReadRequest& request) {
  outbox::Page page{.has_blocks = !blocks_.empty(), .scan = Milliseconds(Fault(10) ? 300 : 1)};
  ReadDueLanes(request, page);
  size_t taken = 0;
  for (auto seq = table_.begin(); seq != table_.end() && taken < request.rows_max; ++seq) {
    const outbox::Message& message = facts_.at(*seq).message;
    if (parked_.contains(*seq)) continue;
    if (blocks_.contains(message.lane())) {
      if (parks_) met_.parked += parked_.insert(*seq).second ? 1 : 0;
    } else if (std::ranges::count(request.busy, message.lane()) == 0) {
      page.rows.push_back(message);
      ++taken;
    }
  }
  if (taken < request.rows_max) return page;
  page.more = true;
  const std::string& newest = facts_.at(*table_.rbegin()).message.lane();
  if (request.newest && !blocks_.contains(newest) &&
      std::ranges::count(request.busy, newest) == 0 &&
      std::ranges::count(page.rows, newest, &outbox::Message::lane) == 0) {
    const auto is_visible = [this](int64_t seq) { return table_.contains(seq); };
    page.rows.push_back(
        facts_.at(*std::ranges::find_if(commit_order_[newest], is_visible)).message);
  }
  return page;
}

void OutboxSimulation::ReadDueLanes(const outbox::ReadRequest& request, outbox::Page& page) {
  std::multimap<MonotonicTime, outbox::Block> due;
  for (const auto& [lane, blocked] : blocks_) {
    if (blocked.until <= now_ && std::ranges::count(request.busy, lane) == 0)
      due.emplace(blocked.until, blocked.block);
  }
  while (due.size() > request.due_lanes_max) due.erase(std::prev(due.end()));
  for (const auto& [until, block] : due) {
    std::vector<int64_t> rows;
    std::ranges::copy_if(commit_order_[block.lane], std::back_inserter(rows),
                         [this](int64_t seq) { return parked_.contains(seq); });
    if (rows.empty() && table_.contains(block.row.seq)) rows = {block.row.seq};
    if (rows.empty()) blocks_.erase(block.lane);
    for (const int64_t seq : rows) {
      page.more = true;
      page.rows.push_back(facts_.at(seq).message);
      if (seq != rows.front() || seq != block.row.seq || block.failures == 0) continue;
      page.rows.back().failures = block.failures;
      page.rows.back().faults = block.faults;
      break;
    }
  }
}

void OutboxSimulation::Apply(const outbox::Settlement& settlement) {
  const auto remove = [this](int64_t seq) { return table_.erase(seq) + parked_.erase(seq) > 0; };
  for (const auto& [row, lane] : settlement.delivered) {
    if (!facts_[row.seq].arrived) Fail("lost", row.seq);
    remove(row.seq);
  }
  for (const outbox::Block& block : settlement.dead) {
    Fact& fact = facts_[block.row.seq];
    if (fact.message.operation != outbox::Operation::kMessage || attempts_max_ == 0 ||
        block.faults < attempts_max_) {
      Fail("skipped", block.row.seq);
    }
    fact.dead = true;
    met_.dead += remove(block.row.seq) ? 1 : 0;
  }
  for (const outbox::Block& block : settlement.blocks) {
    if (parks_ || block.failures > 0) blocks_[block.lane] = {block, now_ + block.pause};
  }
  met_.blocks += settlement.blocks.size();
}

void OutboxSimulation::Restart(size_t relay) {
  ++lives_[relay];
  relays_[relay] =
      std::make_unique<outbox::Relay>(outbox::Relay::Settings{.poll = Milliseconds(200),
                                                              .page_rows = kPageRows,
                                                              .in_flight_max = 1U + random_() % 6,
                                                              .attempts_max = attempts_max_,
                                                              .seed = random_()});
  wake_at_[relay] = MonotonicTime::max();
  Tell(relay, Draw(500), [](outbox::Relay&) {});
}

void OutboxSimulation::Tell(size_t relay, int after_ms, std::function<void(outbox::Relay&)> input) {
  After(after_ms, [this, relay, life = lives_[relay], input = std::move(input)] {
    if (lives_[relay] != life) return;
    input(*relays_[relay]);
    Work(relay);
  });
}

void OutboxSimulation::Work(size_t relay) {
  if (Fault(2)) Chance(90) ? relays_[relay]->Wake() : relays_[relay]->EndBackoff();
  const outbox::Relay::Work work = relays_[relay]->Next(now_);
  if (trace_) {
    std::cout << std::chrono::duration_cast<Milliseconds>(now_.time_since_epoch()).count()
              << " ms: relay " << relay << " sends " << work.send.size()
              << (work.exchange ? ", and visits the database\n" : "\n");
  }
  for (const outbox::Message* message : work.send) Send(relay, *message);
  if (work.exchange) Perform(relay, *work.exchange);
  if (work.wake_at <= now_) Fail("spinning", 0);
  if (wake_at_[relay] <= now_) wake_at_[relay] = MonotonicTime::max();
  if (work.wake_at >= wake_at_[relay]) return;
  wake_at_[relay] = work.wake_at;
  const auto pause = std::chrono::ceil<Milliseconds>(work.wake_at - now_);
  Tell(relay, static_cast<int>(pause.count()), [](outbox::Relay&) {});
}

// The settlement of a crashed relay may still take effect, and a page may be old when it arrives.
void OutboxSimulation::Perform(size_t relay, const outbox::Exchange& exchange) {
  After(Draw(5), [this, relay, exchange, life = lives_[relay]] {
    const bool fails = Fault(4);
    if (!fails || Chance(50)) Apply(exchange.settlement);
    if (lives_[relay] != life) return;
    if (fails) return Tell(relay, 1, [this](outbox::Relay& one) { one.OnExchangeFailed(now_); });
    const auto page = exchange.read ? std::optional(Read(*exchange.read)) : std::nullopt;
    Tell(relay, 1 + Draw(Fault(3) ? 600 : 10),
         [this, page](outbox::Relay& one) { one.OnExchanged(page, now_); });
  });
}

// The messages in flight arrive in any order.
void OutboxSimulation::Send(size_t relay, const outbox::Message& message) {
  After(Draw(15), [this, relay, &message, seq = message.row.seq, life = lives_[relay]] {
    const Receipt receipt = Deliver(seq);
    if (lives_[relay] != life) return;
    Tell(relay, receipt.detail == "it hangs" ? 3'000 : 1 + Draw(15),
         [this, &message, receipt](outbox::Relay& one) { one.OnReceipt(message, receipt, now_); });
  });
}

Receipt OutboxSimulation::Deliver(int64_t seq) {
  if (!facts_[seq].everywhere) Fail("early", seq);
  if (now_ < down_until_)
    return {Receipt::Kind::kUnavailable, "down", Milliseconds(Chance(20) ? 500 : 0)};
  if (facts_[seq].poison && seq % 2 == 0) return {Receipt::Kind::kUnavailable, "it hangs"};
  if (facts_[seq].poison || Fault(2)) return {Receipt::Kind::kRejected, "rejected"};
  if (Fault(4)) {  // A timeout. The message may arrive much later.
    if (Chance(50)) After(Draw(3'000), [this, seq] { Arrive(seq); });
    return {Receipt::Kind::kUnavailable, "timeout"};
  }
  Arrive(seq);
  return {Receipt::Kind::kDelivered};
}

void OutboxSimulation::Arrive(int64_t seq) {
  Fact& fact = facts_[seq];
  for (const int64_t earlier : commit_order_[fact.message.lane()]) {
    if (earlier == seq) break;
    if (!facts_[earlier].arrived && !facts_[earlier].dead) Fail("out of order", seq);
  }
  ++(std::exchange(fact.arrived, true) ? met_.duplicates : met_.delivered);
}

// A message may wait only behind a message of its own lane that can never be delivered.
void OutboxSimulation::CheckLiveness() {
  for (const auto& [lane, rows] : commit_order_) {
    for (const int64_t seq : rows) {
      if (facts_[seq].stuck || (facts_[seq].poison && !facts_[seq].dead)) break;
      if (table_.contains(seq)) Fail("starved", seq);
    }
  }
}

}  // namespace assent::simulation
