#include "adapters/mysql/finish/detached.h"
namespace assent::adapters::mysql {

bool StartedWithin(const ServerFacts& facts, std::chrono::milliseconds age) {
  using std::chrono::steady_clock;
  constexpr std::chrono::seconds kRounded{1};
  if (facts.took_over_at && steady_clock::now() - *facts.took_over_at < age) return true;
  if (!facts.uptime) return false;
  return *facts.uptime + kRounded + (steady_clock::now() - facts.asked_at) < age;
}

bool IsOfEarlierStart(const ServerFacts& facts, const Preparer& preparer) {
  return facts.server_started != preparer.server_started;
}

}  // namespace assent::adapters::mysql
