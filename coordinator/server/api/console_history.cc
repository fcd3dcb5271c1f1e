#include "coordinator/server/api/console_history.h"

#include <utility>

namespace assent::coordinator {
namespace {

constexpr std::chrono::seconds kSampleInterval{5};
constexpr std::chrono::seconds kChartSpan{120};  // spanMs in coordinator/console/figures.js.

}  // namespace

ConsoleHistory::ConsoleHistory(Source source)
    : source_(std::move(source)), thread_([this] { Run(); }) {}

ConsoleHistory::~ConsoleHistory() {
  {
    MutexLock lock(mutex_);
    stopping_ = true;
  }
  stop_requested_.NotifyOne();
  thread_.join();
}

std::deque<ConsoleHistory::Sample> ConsoleHistory::Samples() const {
  MutexLock lock(mutex_);
  return samples_;
}

void ConsoleHistory::Run() {
  while (AwaitNextSample()) {
    std::optional<Sample> sample = source_();
    const auto oldest = std::chrono::steady_clock::now() - kChartSpan;
    MutexLock lock(mutex_);
    if (sample) samples_.push_back(*std::move(sample));
    while (!samples_.empty() && samples_.front().at < oldest) samples_.pop_front();
  }
}

bool ConsoleHistory::AwaitNextSample() {
  const auto due = std::chrono::steady_clock::now() + kSampleInterval;
  MutexLock lock(mutex_);
  while (!stopping_) {
    if (!stop_requested_.WaitUntil(mutex_, due)) break;
  }
  return !stopping_;
}

}  // namespace assent::coordinator
