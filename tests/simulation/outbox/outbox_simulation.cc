#include "tests/simulation/outbox/outbox_simulation.h"

#include <algorithm>
#include <chrono>
#include <iostream>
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
  crashes += other.crashes;
  late_commits += other.late_commits;
  return *this;
}

std::string OutboxSimulation::Run() {
  calm_at_ = now_ + Milliseconds(kFaultsMs);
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
                   .poison = Draw(149) == 0};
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

std::vector<outbox::Message> OutboxSimulation::Read(const outbox::ReadRows& action) const {
  std::vector<outbox::Message> rows;
  for (auto seq = table_.begin(); seq != table_.end() && rows.size() < action.limit; ++seq) {
    const outbox::Message& message = facts_.at(*seq).message;
    const auto blocked = blocks_.find(message.lane());
    const bool has_block =
        blocked != blocks_.end() && table_.contains(blocked->second.block.row.seq);
    if (has_block && (now_ < blocked->second.until || !action.retries)) continue;
    rows.push_back(message);
    if (has_block) rows.back().failures = blocked->second.block.failures;
  }
  return rows;
}

void OutboxSimulation::Apply(const outbox::Settle& settle) {
  for (const outbox::RowId& row : settle.delivered) {
    if (!facts_[row.seq].arrived) Fail("lost", row.seq);
    table_.erase(row.seq);
  }
  for (const outbox::Block& block : settle.blocks)
    blocks_[block.lane] = {block, now_ + block.pause};
  met_.blocks += settle.blocks.size();
}

void OutboxSimulation::Restart(size_t relay) {
  ++lives_[relay];
  relays_[relay] = std::make_unique<outbox::Relay>(outbox::Relay::Settings{
      .poll = Milliseconds(200), .page_rows = kPageRows, .seed = random_()});
  Reply(relay, Draw(500), outbox::Woken{});
}

void OutboxSimulation::Reply(size_t relay, int after_ms, outbox::RelayEvent event) {
  After(after_ms, [this, relay, life = lives_[relay], event = std::move(event)] {
    if (lives_[relay] == life) Step(relay, event);
  });
}

void OutboxSimulation::Step(size_t relay, outbox::RelayEvent event) {
  const size_t kind = event.index();
  const outbox::RelayAction action = relays_[relay]->Step(std::move(event), now_);
  if (trace_) {
    std::cout << std::chrono::duration_cast<Milliseconds>(now_.time_since_epoch()).count()
              << " ms: relay " << relay << ", event " << kind << ", action " << action.index()
              << "\n";
  }
  std::visit([&](const auto& one) { Perform(relay, one); }, action);
}

// The result may be old when it arrives.
void OutboxSimulation::Perform(size_t relay, const outbox::ReadRows& action) {
  if (Fault(2)) return Reply(relay, 1, outbox::DatabaseFailed{});
  Reply(relay, 1 + Draw(Fault(3) ? 600 : 10), outbox::RowsRead{Read(action)});
}

// A wave arrives in any order.
void OutboxSimulation::Perform(size_t relay, const outbox::SendWave& action) {
  const size_t count = action.messages.size();
  std::vector<Receipt> receipts(count);
  const auto first = static_cast<size_t>(Draw(static_cast<int>(count)));
  for (size_t i = 0; i < count; ++i) {
    const size_t index = (first + i) % count;
    receipts[index] = Deliver(action.messages[index]->row.seq);
  }
  Reply(relay, 1 + Draw(30), outbox::WaveSent{std::move(receipts)});
}

void OutboxSimulation::Perform(size_t relay, const outbox::Settle& action) {
  const bool fails = Fault(5);
  if (!fails || Chance(50)) After(Draw(5), [this, action] { Apply(action); });
  Reply(relay, 6, fails ? outbox::RelayEvent(outbox::DatabaseFailed{}) : outbox::Settled{});
}

void OutboxSimulation::Perform(size_t relay, const outbox::Sleep& action) {
  const auto ms = static_cast<int>(std::chrono::ceil<Milliseconds>(action.pause).count());
  Reply(relay, action.idle && Fault(30) ? Draw(ms) : ms, outbox::Woken{});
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
    if (!facts_[earlier].arrived) Fail("out of order", seq);
  }
  ++(std::exchange(fact.arrived, true) ? met_.duplicates : met_.delivered);
}

// A message may wait only behind a message of its own lane that can never be delivered.
void OutboxSimulation::CheckLiveness() {
  for (const auto& [lane, rows] : commit_order_) {
    for (const int64_t seq : rows) {
      if (facts_[seq].poison || facts_[seq].stuck) break;
      if (table_.contains(seq)) Fail("starved", seq);
    }
  }
}

}  // namespace assent::simulation
