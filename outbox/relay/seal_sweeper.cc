#include "outbox/relay/seal_sweeper.h"

#include <chrono>
#include <set>
#include <utility>
#include <vector>

namespace assent::outbox {
namespace {

constexpr size_t kSealsAtOnce = 1'000;
// Deliveries request a sweep when they meet a seal. This one removes seals without messages.
constexpr Duration kSweepInterval = std::chrono::seconds(1);
constexpr Duration kSweepPauseMin = Milliseconds(2);

}  // namespace

SealSweeper::SealSweeper(const Database& database, Leaders& leaders, std::function<void()> released)
    : store_(database),
      leaders_(leaders),
      released_(std::move(released)),
      problem_(database.resource, "seals") {}

SealSweeper::~SealSweeper() {
  Stop();
  if (thread_.joinable()) thread_.join();
}

void SealSweeper::Start() {
  thread_ = std::thread([this] { Run(); });
}

void SealSweeper::Run() {
  Duration pause{};
  do {
    const Result<std::string> doubtful =
        store_.WithRetry([this](Store& store) { return Sweep(store); });
    pause = doubtful.ok() ? kSweepPauseMin : kSweepInterval;
    if (!doubtful.ok()) {
      problem_.Set("its seals can't be removed: " + doubtful.status().message());
    } else if (doubtful->empty()) {
      problem_.Set("");
    } else {
      problem_.Set("the messages of transaction " + *doubtful +
                   " are held, because its outcome is heuristic or unknown: see `assentctl show`, "
                   "then release or discard them with `assentctl outbox`");
    }
  } while (pacer_.Sleep(pause, /*idle=*/false) && pacer_.Sleep(kSweepInterval));
}

Result<std::string> SealSweeper::Sweep(Store& store) {
  std::string doubtful;
  for (std::string after; !pacer_.stopped();) {
    const Result<std::vector<Seal>> seals = store.ListSeals(after, kSealsAtOnce);
    if (!seals.ok()) return seals.status();
    std::set<Gtrid> gtrids;
    for (const Seal& seal : *seals) {
      if (const Result<Gtrid> gtrid = ParseGtrid(seal.gtrid); gtrid.ok()) gtrids.insert(*gtrid);
    }
    auto states = leaders_.StatesOf(gtrids);
    std::vector<std::string> finished;
    for (const Seal& seal : *seals) {
      const Result<Gtrid> gtrid = ParseGtrid(seal.gtrid);
      const link::SealState state = gtrid.ok() ? states[*gtrid] : link::SealState::kInDoubt;
      if (state == link::SealState::kFinished) finished.push_back(seal.token);
      if (state == link::SealState::kInDoubt && doubtful.empty()) doubtful = seal.gtrid;
    }
    if (!finished.empty()) {
      if (Status deleted = store.DeleteSeals(finished); !deleted.ok()) return deleted;
      released_();
    }
    if (seals->size() < kSealsAtOnce) break;
    after = seals->back().token;
  }
  return doubtful;
}

}  // namespace assent::outbox
