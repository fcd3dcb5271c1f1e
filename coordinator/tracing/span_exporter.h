// Sends the spans of ended transactions to a collector, on a thread of its own. Whoever hands in a
// transaction never waits for that: what a slow collector leaves no room for is dropped and
// counted.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "base/metrics/counter.h"
#include "base/mutex.h"
#include "base/status.h"
#include "coordinator/core/transactions/transaction_view.h"
#include "coordinator/tracing/collector.h"
#include "coordinator/tracing/otlp.h"

namespace assent::coordinator {

// Thread-safe.
struct SpanMetrics {
  metrics::Counter sent;
  metrics::Counter dropped;
};

struct SpanExporterOptions {
  std::string endpoint;  // As otlp_endpoint.
  UrlPath path = UrlPath::kCompleted;
  ExportRequestOptions request{};
  ResourceAttributes resource;
  // Spans that may wait; those of a transaction that finds no room are dropped.
  size_t waiting_max = 65'536;
  size_t batch_max = 2'048;                 // Spans in one request, or those of one transaction.
  std::chrono::milliseconds gather{1'000};  // How long a span waits for others at most.
  std::chrono::milliseconds answer_within{10'000};
  std::chrono::milliseconds retry_max{30'000};
  std::chrono::milliseconds flush_timeout{1'000};
};

class SpanExporter {
 public:
  // Does not wait for the collector. `metrics` must outlive this object. Errors: those of
  // ParseCollectorUrl.
  static Result<std::unique_ptr<SpanExporter>> Start(SpanExporterOptions options,
                                                     SpanMetrics& metrics);
  // Sends what waits to a collector that answers, for flush_timeout at most.
  ~SpanExporter();
  SpanExporter(const SpanExporter&) = delete;
  SpanExporter& operator=(const SpanExporter&) = delete;

  // One that SpansOf takes. Any thread; costs a lock that is held for a moment only.
  void Take(TransactionView ended) EXCLUDES(mutex_);

 private:
  using Batch = std::vector<TransactionView>;

  SpanExporter(SpanExporterOptions options, CollectorUrl at, SpanMetrics& metrics);
  void Run() EXCLUDES(mutex_);
  // Waits until there is enough, or it has waited long enough. Empty: stopping, and nothing waits.
  Batch Next() EXCLUDES(mutex_);
  // Repeats it while that may help.
  void Send(const Batch& batch) EXCLUDES(mutex_);
  // Nothing: the collector has settled it, one way or the other. Otherwise when to ask again, at
  // the earliest.
  std::optional<Duration> Try(const std::string& body, size_t spans);
  // Logs it if it is news.
  void NoteTrouble(const std::string& problem);
  // False: stopping.
  bool Pause(Duration how_long) EXCLUDES(mutex_);

  const SpanExporterOptions options_;
  Collector collector_;
  SpanMetrics& metrics_;
  std::string trouble_;  // What was logged last; empty: all is well.
  std::string warning_;  // The collector's latest warning.

  Mutex mutex_;
  CondVar changed_;
  Batch waiting_ GUARDED_BY(mutex_);
  size_t spans_waiting_ GUARDED_BY(mutex_) = 0;
  MonotonicTime first_came_ GUARDED_BY(mutex_){};
  bool stopping_ GUARDED_BY(mutex_) = false;
  bool ended_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace assent::coordinator
