#include "tests/bench/transfer-src/transfer.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace assent::bench {
namespace {

// RunTransfer itself checks the reported commits against the databases.
TEST(Transfer, EveryModeCommitsWithTheExpectedForcedWrites) {
  TransferOptions options{
      .concurrencies = {1}, .length = std::chrono::milliseconds(1500), .rounds = 1};
  for (const Mode& mode : Modes()) {
    // A snapshot is refused if the machine is slow, and these modes do not retry.
    if (!mode.external && !mode.name.ends_with("snapshots")) options.modes.push_back(mode);
  }
  const auto measured = RunTransfer(options, [](const Measurement&) {});
  ASSERT_TRUE(measured.ok()) << measured.status().ToString();
  ASSERT_EQ(measured->size(), options.modes.size());
  for (const Measurement& one : *measured) {
    std::map<std::string, double> counts;
    for (const auto& [name, value] : one.counts) counts[name] = value;
    EXPECT_EQ(counts.at("mariadbd forced") >= 1.9, !FindMode(one.mode)->one_writer) << one.mode;
    if (one.mode == "one-phase")
      continue;  // Its lazy records depend on time; cost_test counts them.
    EXPECT_EQ(counts.at("assentd forced") >= 0.99, !one.mode.starts_with("raw-")) << one.mode;
  }
}

// The workers share a client, and so its queue of reports. A run fails if a commit is not applied.
TEST(Transfer, ConcurrentCommitsWaitForTheCalledService) {
  const TransferOptions options{.modes = {*FindMode("cpp-join-postgresql")},
                                .concurrencies = {32},
                                .length = std::chrono::seconds(5),
                                .rounds = 1};
  const auto measured = RunTransfer(options, [](const Measurement&) {});
  EXPECT_TRUE(measured.ok()) << measured.status().ToString();
}

}  // namespace
}  // namespace assent::bench
