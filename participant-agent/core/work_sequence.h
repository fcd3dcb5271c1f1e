// Whether a call that runs statements is new, a repeat, or out of order (BranchService.Execute).
#pragma once

#include <cstdint>

namespace assent::agent {

// Each call carries the next number; a repeat of the last number is answered from memory, so that a
// statement runs once however often its request arrives. Not thread-safe.
class WorkSequence {
 public:
  enum class Verdict : uint8_t {
    kRun,     // The next call: run it.
    kReplay,  // A repeat of the last call: return the stored answer.
    kJoin,    // A repeat of the running call: answer when it ends.
    kBusy,    // The next call while the last still runs; only one runs at a time.
    kGap,     // Neither the next nor the last.
  };

  Verdict Asked(uint64_t seq) const {
    if (seq == 0) return Verdict::kGap;
    if (running_) {
      if (seq == last_) return Verdict::kJoin;
      return seq == last_ + 1 ? Verdict::kBusy : Verdict::kGap;
    }
    if (seq == last_) return Verdict::kReplay;
    return seq == last_ + 1 ? Verdict::kRun : Verdict::kGap;
  }
  void Began(uint64_t seq) {
    last_ = seq;
    running_ = true;
  }
  void Ended() { running_ = false; }
  uint64_t last() const { return last_; }

 private:
  uint64_t last_ = 0;
  bool running_ = false;
};

}  // namespace assent::agent
