#include "outbox/core/relay.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"

namespace assent::outbox {
namespace {

using std::chrono::seconds;
using ReceiptKind = Receipt::Kind;

constexpr Duration kFirstOutagePause = Milliseconds(100);
constexpr Duration kFirstLanePause = seconds(1);
constexpr Duration kLongestPause = seconds(60);
constexpr Duration kLongestRetryAfter = std::chrono::hours(1);
// For failures of the database, slow reads and held lanes, which cost the destination nothing.
constexpr Duration kLongestLocalPause = seconds(5);
// A lane that is held for this long is blocked, so that its rows do not fill every page.
constexpr Duration kHeldMax = seconds(1);
// A page is then settled and read again, so that a pause or a discard takes effect.
constexpr Duration kPageTimeMax = seconds(1);
// More failures than this in one wave are attributed to the destination.
constexpr ptrdiff_t kFewFailures = 8;

Milliseconds ToMilliseconds(Duration pause) { return std::chrono::ceil<Milliseconds>(pause); }

}  // namespace

RelayAction Relay::Step(RelayEvent event, MonotonicTime now) {
  now_ = now;
  return std::visit([this](auto& one) { return On(one); }, event);
}

RelayAction Relay::On(const Woken&) { return HasUnsettled() ? RelayAction(unsettled_) : Read(); }

RelayAction Relay::Read() {
  read_at_ = now_;
  pause_ = {};
  progressed_ = false;
  return ReadRows{settings_.page_rows, !skip_retries_};
}

RelayAction Relay::On(RowsRead& event) {
  // Empty reads are slow while an old transaction keeps PostgreSQL from removing deleted rows.
  const Duration pause_min = std::min(4 * (now_ - read_at_), kLongestLocalPause);
  read_at_ = now_;
  database_failures_ = 0;
  const auto retried =
      std::ranges::count_if(event.rows, [](const Message& row) { return row.failures > 0; });
  skip_retries_ = 2 * retried > std::ssize(event.rows);
  page_ = Page(std::move(event.rows));
  BlockHeldLanes();
  // A read that meets a seal has its leader asked, and a new seal usually ends within milliseconds.
  const bool newly_held = std::ranges::any_of(
      held_since_, [this](const auto& held) { return now_ - held.second < settings_.poll; });
  idle_pause_ = std::max(newly_held ? settings_.poll / 4 : settings_.poll, pause_min);
  return SendOrSettle();
}

void Relay::BlockHeldLanes() {
  std::map<std::string, MonotonicTime> held;
  for (const Message* message : page_.held()) {
    const auto known = held_since_.find(message->row.id);
    const MonotonicTime since = known == held_since_.end() ? now_ : known->second;
    if ((message->failures == 0 && now_ - since < kHeldMax) ||
        MutantOn(Mutant::kRelayNeverBlocks)) {
      held.emplace(message->row.id, since);
      continue;
    }
    const int failures = message->failures + 1;
    unsettled_.blocks.push_back(
        {.row = message->row,
         .lane = message->lane(),
         .failures = failures,
         .pause = ToMilliseconds(Backoff(failures, kFirstLanePause, kLongestLocalPause)),
         .reason = "transaction " + message->sealed_by + " has not committed in every database"});
  }
  held_since_ = std::move(held);
}

RelayAction Relay::SendOrSettle() {
  wave_.clear();
  if (pause_ == Duration() && now_ - read_at_ < kPageTimeMax) wave_ = ChooseWave();
  if (wave_.empty()) return HasUnsettled() ? RelayAction(unsettled_) : Rest();
  return SendWave{wave_};
}

std::vector<const Message*> Relay::ChooseWave() {
  std::vector<const Message*> fresh;
  std::vector<const Message*> retried;
  for (const Message* head : page_.Heads()) (head->failures > 0 ? retried : fresh).push_back(head);
  last_wave_retried_ = !retried.empty() && (fresh.empty() || !last_wave_retried_);
  std::vector<const Message*>& wave = last_wave_retried_ ? retried : fresh;
  // The probe is drawn, because the oldest messages may be the cause.
  if (outages_ > 0 && !wave.empty()) return {wave[Draw() % wave.size()]};
  wave.resize(std::min(wave.size(), wave_max_));
  return wave;
}

// The failures of a large wave are attributed to the destination, and all others to their lanes.
// The small waves after an outage thus isolate the messages that cause failures.
RelayAction Relay::On(const WaveSent& event) {
  const std::vector<Receipt>& receipts = event.receipts;
  ASSENT_CHECK(receipts.size() == wave_.size());
  const auto unavailable = std::ranges::count(receipts, ReceiptKind::kUnavailable, &Receipt::kind);
  const auto rejected = std::ranges::count(receipts, ReceiptKind::kRejected, &Receipt::kind);
  const Duration requested = std::ranges::max(receipts, {}, &Receipt::retry_after).retry_after;
  const bool throttled = unavailable > 0 && requested > Duration();
  const bool silent = unavailable == std::ssize(receipts);
  const bool down = throttled || (!last_wave_retried_ && (silent || unavailable > kFewFailures));
  const bool blames_lanes = !throttled && (last_wave_retried_ || unavailable <= kFewFailures);
  for (size_t i = 0; i < wave_.size(); ++i) Take(*wave_[i], receipts[i], blames_lanes);
  if (down || (silent && outages_ > 0)) {
    outages_ += down ? 1 : 0;
    wave_max_ = 1;
    pause_ = std::max(Backoff(outages_, kFirstOutagePause, kLongestPause),
                      std::min(requested, kLongestRetryAfter));
    outage_ = std::ranges::find(receipts, ReceiptKind::kUnavailable, &Receipt::kind)->detail;
  } else if (!silent) {
    outages_ = 0;
    outage_.clear();
    wave_max_ = 2 * std::min(wave_max_, settings_.page_rows);
  }
  // Otherwise a destination that rejects everything would receive the backlog at full speed.
  if (rejected > kFewFailures && rejected == std::ssize(receipts)) pause_ = kFirstLanePause;
  return SendOrSettle();
}

void Relay::Take(const Message& message, const Receipt& receipt, bool blocks) {
  const bool rejected = receipt.kind == ReceiptKind::kRejected;
  if (receipt.kind == ReceiptKind::kDelivered ||
      MutantOn(rejected ? Mutant::kRelayDiscardsRejected : Mutant::kRelayDeletesUnacknowledged)) {
    unsettled_.delivered.push_back(message.row);
    return page_.Advance(message);
  }
  page_.Close(message);
  if ((!blocks && !rejected) || MutantOn(Mutant::kRelayNeverBlocks)) return;
  const int failures = message.failures + 1;
  unsettled_.blocks.push_back(
      {.row = message.row,
       .lane = message.lane(),
       .failures = failures,
       .pause = ToMilliseconds(Backoff(failures, kFirstLanePause, kLongestPause)),
       .reason = receipt.detail});
}

RelayAction Relay::On(const Settled&) {
  unsettled_ = {};
  progressed_ = true;
  return Rest();
}

RelayAction Relay::Rest() {
  if (pause_ > Duration()) return Sleep{pause_};
  return progressed_ ? Read() : Sleep{idle_pause_, /*idle=*/true};
}

RelayAction Relay::On(const DatabaseFailed&) {
  page_ = {};
  return Sleep{Backoff(++database_failures_, kFirstOutagePause, kLongestLocalPause)};
}

Duration Relay::Backoff(int failures, Duration first, Duration longest) {
  const Duration step = std::min(first * (int64_t{1} << std::min(failures - 1, 20)), longest);
  return step / 2 + step / 2048 * static_cast<int64_t>(Draw() % 1024);
}

uint64_t Relay::Draw() {
  random_ = random_ * 6364136223846793005U + 1442695040888963407U;
  return random_ >> 33;
}

}  // namespace assent::outbox
