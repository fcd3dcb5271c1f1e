#include "base/metrics/page.h"

#include <prometheus/text_serializer.h>

#include "base/check.h"

namespace assent::metrics {
namespace {

using prometheus::MetricType;

double Seconds(int64_t nanoseconds) { return static_cast<double>(nanoseconds) / 1e9; }

}  // namespace

Page::Family Page::Counters(std::string_view name, std::string_view help) {
  return Begin(name, help, MetricType::Counter);
}
Page::Family Page::Gauges(std::string_view name, std::string_view help) {
  return Begin(name, help, MetricType::Gauge);
}
Page::Family Page::Histograms(std::string_view name, std::string_view help) {
  return Begin(name, help, MetricType::Histogram);
}

Page::Family Page::Begin(std::string_view name, std::string_view help, MetricType type) {
  ASSENT_CHECK(name.ends_with("_total") == (type == MetricType::Counter));
  for (size_t i = 0; i < families_.size(); ++i) {
    if (families_[i].name != name) continue;
    ASSENT_CHECK(families_[i].type == type && families_[i].help == help);
    return {*this, i};
  }
  families_.push_back(
      {.name = std::string(name), .help = std::string(help), .type = type, .metric = {}});
  return {*this, families_.size() - 1};
}

prometheus::ClientMetric& Page::Family::Add(const Labels& labels, bool is_histogram) {
  prometheus::MetricFamily& family = page_.families_[index_];
  ASSENT_CHECK((family.type == MetricType::Histogram) == is_histogram);
  prometheus::ClientMetric& metric = family.metric.emplace_back();
  for (const auto& [name, value] : labels) metric.label.push_back({name, value});
  for (const auto& [name, value] : page_.common_) metric.label.push_back({name, value});
  return metric;
}

Page::Family& Page::Family::Series(const Labels& labels, double value) {
  prometheus::ClientMetric& metric = Add(labels, /*is_histogram=*/false);
  metric.counter.value = metric.gauge.value = value;  // The family's type selects one of them.
  return *this;
}

Page::Family& Page::Family::Series(const Labels& labels, const Counter& counter) {
  return Series(labels, static_cast<double>(counter.value()));
}

Page::Family& Page::Family::Series(const Labels& labels, const Gauge& gauge) {
  return Series(labels, static_cast<double>(gauge.value()));
}

Page::Family& Page::Family::Series(const std::string& name, const GaugesByLabel& gauges) {
  gauges.ForEach([&](const std::string& label, int64_t value) {
    Series({{name, label}}, static_cast<double>(value));
  });
  return *this;
}

Page::Family& Page::Family::Series(const Labels& labels, const Histogram& histogram) {
  const Histogram::Reading reading = histogram.Read();
  prometheus::ClientMetric& metric = Add(labels, /*is_histogram=*/true);
  uint64_t below = 0;
  for (size_t i = 0; i < Histogram::kBounds.size(); ++i) {
    below += reading.counts[i];
    metric.histogram.bucket.push_back(
        {.cumulative_count = below, .upper_bound = Seconds(Histogram::kBounds[i])});
  }
  // The serializer adds the bucket +Inf.
  metric.histogram.sample_count = reading.count();
  metric.histogram.sample_sum = Seconds(reading.sum.count());
  return *this;
}

std::string Page::Text() const { return prometheus::TextSerializer().Serialize(families_); }

}  // namespace assent::metrics
