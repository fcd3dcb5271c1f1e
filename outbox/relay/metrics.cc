#include "outbox/relay/metrics.h"

namespace assent::outbox {

DestinationMetrics& Metrics::Of(const std::string& resource, const std::string& destination) {
  MutexLock lock(mutex_);
  return all_[{resource, destination}];
}

void Metrics::Show(std::set<Names> destinations) {
  MutexLock lock(mutex_);
  for (const Names& names : destinations) all_.try_emplace(names);
  shown_ = std::move(destinations);
}

void Metrics::Expose(metrics::Page& page) const {
  MutexLock lock(mutex_);
  for (const Names& names : shown_) {
    const DestinationMetrics& one = all_.at(names);
    const metrics::Labels labels{{"resource", names.first}, {"destination", names.second}};
    page.Gauges("assent_outbox_up",
                "1 if the agent has recently read the backlog of a destination.")
        .Series(labels, one.up);
    page.Gauges("assent_outbox_messages", "Undelivered messages, counted up to 100,000.")
        .Series(labels, one.messages);
    page.Gauges("assent_outbox_oldest_age_seconds", "Age of the oldest undelivered message.")
        .Series(labels, static_cast<double>(one.oldest_age_ms.value()) / 1000);
    page.Gauges("assent_outbox_blocked_keys",
                "Keys whose first message has failed, or waits for its transaction.")
        .Series(labels, one.blocked_keys);
    page.Gauges("assent_outbox_dead_letters",
                "Messages that have reached the attempt limit, counted up to 100,000.")
        .Series(labels, one.dead_letters);
    auto attempts = page.Counters("assent_outbox_attempts_total", "Delivery attempts, by result.");
    for (const auto& [result, counter] : {std::pair{"delivered", &one.delivered},
                                          {"rejected", &one.rejected},
                                          {"unavailable", &one.unavailable}}) {
      metrics::Labels with_result = labels;
      with_result.emplace_back("result", result);
      attempts.Series(with_result, *counter);
    }
  }
}

}  // namespace assent::outbox
