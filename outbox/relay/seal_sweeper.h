// The thread that deletes the seals of transactions that have committed in every database.
#pragma once

#include <functional>
#include <string>
#include <thread>

#include "outbox/relay/leaders.h"
#include "outbox/relay/pacer.h"
#include "outbox/relay/problem.h"
#include "outbox/relay/store_handle.h"

namespace assent::outbox {

// Thread-safe.
class SealSweeper {
 public:
  // `released` is called after seals were deleted.
  SealSweeper(const Database& database, Leaders& leaders, std::function<void()> released);
  ~SealSweeper();

  // It does nothing until this is called.
  void Start();
  void SweepSoon() { pacer_.Wake(); }
  void Stop() { pacer_.Stop(); }
  std::string problem() const { return problem_.Get(); }

 private:
  void Run();
  // Returns a gtrid that needs an operator, or an empty string.
  Result<std::string> Sweep(Store& store);

  StoreHandle store_;
  Leaders& leaders_;
  const std::function<void()> released_;
  Problem problem_;
  Pacer pacer_;
  std::thread thread_;
};

}  // namespace assent::outbox
