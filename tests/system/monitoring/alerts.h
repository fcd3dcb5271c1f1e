// The alerts of deploy/prometheus, raised by a real Prometheus that watches a house.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/status.h"
#include "tests/support/cluster/deployment.h"
#include "tests/support/monitoring/prometheus_server.h"

namespace assent::system_tests {

// An alert needs little patience here, and a rate no more than some samples.
std::string ShortAlerts();

// Names of the alerts that fire, with `label` behind them if it is asked for.
std::set<std::string> Firing(const test_support::PrometheusServer& prometheus,
                             const std::string& label = "");

// Watches all programs of ours in that house with the short alerts. Fails the test, and answers
// null, if it can't.
std::unique_ptr<test_support::PrometheusServer> WatchAlerts(const test_support::Deployment& house);

// Those fire within a minute, among others perhaps.
void ExpectAlerts(const test_support::PrometheusServer& prometheus,
                  const std::vector<std::string>& wanted, const std::string& label = "");
void ExpectSilence(const test_support::PrometheusServer& prometheus);

}  // namespace assent::system_tests
