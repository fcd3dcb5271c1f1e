// Delivers the outbox rows of one destination (docs/internals/outbox.md). It keeps no cursor:
// sequence numbers commit out of order, so every read starts at the oldest row.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "base/clock.h"
#include "outbox/core/message.h"
#include "outbox/core/page.h"

namespace assent::outbox {

// ---- Events. Each answers the last action ----

struct Woken {};  // Also the first event.
struct RowsRead {
  std::vector<Message> rows;
};
struct WaveSent {
  std::vector<Receipt> receipts;  // One for each message, in order.
};
struct Settled {};
struct DatabaseFailed {};  // A read, or a settlement that may have taken effect.
using RelayEvent = std::variant<Woken, RowsRead, WaveSent, Settled, DatabaseFailed>;

// ---- Actions ----

struct ReadRows {
  size_t limit = 0;
  bool retries = true;  // Includes lanes whose block has expired.
};
struct SendWave {
  std::vector<const Message*> messages;  // Of different lanes; valid until the next step.
};
// Idempotent.
struct Settle {
  std::vector<RowId> delivered{};
  std::vector<Block> blocks{};
};
struct Sleep {
  Duration pause{};
  bool idle = false;  // It may end early, when seals were deleted.
};
using RelayAction = std::variant<ReadRows, SendWave, Settle, Sleep>;

// Not thread-safe.
class Relay {
 public:
  struct Settings {
    Duration poll = Milliseconds(50);
    size_t page_rows = 500;
    uint64_t seed = 0;  // Of the jitter.
  };

  explicit Relay(const Settings& settings) : settings_(settings), random_(settings.seed) {}

  RelayAction Step(RelayEvent event, MonotonicTime now);

  // Whether the last read has found sealed rows.
  bool awaits_seals() const { return page_.has_seals(); }
  // The last failure of a destination that is down; otherwise empty.
  const std::string& outage() const { return outage_; }

 private:
  RelayAction On(const Woken& event);
  RelayAction On(RowsRead& event);
  RelayAction On(const WaveSent& event);
  RelayAction On(const Settled& event);
  RelayAction On(const DatabaseFailed& event);

  void BlockHeldLanes();
  std::vector<const Message*> ChooseWave();
  void Take(const Message& message, const Receipt& receipt, bool blocks);
  RelayAction SendOrSettle();
  RelayAction Read();
  RelayAction Rest();
  bool HasUnsettled() const { return !unsettled_.delivered.empty() || !unsettled_.blocks.empty(); }
  // Between half and all of `first` doubled for each failure after the first, at most `longest`.
  Duration Backoff(int failures, Duration first, Duration longest);
  uint64_t Draw();

  const Settings settings_;
  uint64_t random_;
  MonotonicTime now_{};
  MonotonicTime read_at_{};  // When the read began, and then when it ended.
  Duration idle_pause_{};
  Page page_;
  std::vector<const Message*> wave_;
  Settle unsettled_;  // Kept until the database has it, to limit duplicates.
  std::map<std::string, MonotonicTime> held_since_;  // By UUID; only rows of the last page.
  Duration pause_{};  // Before the next read; zero if the destination works.
  bool progressed_ = false;
  // Lanes that have failed before take turns with the others, in waves and in reads.
  bool last_wave_retried_ = false;
  bool skip_retries_ = false;
  size_t wave_max_ = SIZE_MAX;  // After an outage it starts at 1, and doubles with each success.
  int outages_ = 0;
  int database_failures_ = 0;
  std::string outage_;
};

}  // namespace assent::outbox
