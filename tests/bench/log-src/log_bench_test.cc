// Smoke tests of the log benchmark: nodes start, elect a leader, and serve a load in-process and
// through gRPC. Speed is not checked.
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "tests/bench/log-src/disk_load.h"
#include "tests/bench/log-src/log_group.h"
#include "tests/support/cluster/etcd_servers.h"
#include "tests/support/paths.h"
#include "tests/support/process/temp_dir.h"
#include "tests/support/wait.h"

namespace assent::bench {
namespace {

using std::chrono::milliseconds;

constexpr Load kShort = {.in_flight = 4, .warm_up = milliseconds(10), .length = milliseconds(200)};

// On a busy machine a short load may complete no entry, or the leader may change, so this retries
// with longer loads until an entry is counted.
template <typename Run>
Result<Rates> UntilCounted(Load load, const Run& run) {
  for (;; load.length *= 2) {
    Result<Rates> rates = run(load);
    const std::string why = rates.ok() ? "" : rates.status().ToString();
    const bool lead_moved = why.find("lost leadership") != std::string::npos ||
                            why.find("is not the leader") != std::string::npos ||
                            why.find("is in doubt") != std::string::npos;
    const bool in_vain = rates.ok() ? rates->per_second <= 0 : lead_moved;
    if (!in_vain || load.length > test_support::kHangTimeout / 4) return rates;
  }
}
Result<Rates> Inside(LogGroup& group, const Load& least) {
  return UntilCounted(least, [&](const Load& load) { return group.LoadInside(load); });
}

TEST(LogBench, LoadsThreeNodes) {
  test_support::TempDir dir;
  auto group = LogGroup::StartOurs(
      {.directory = dir.path(), .nodes = 3, .program = tests::BinDir() + "/assent-log-bench"});
  ASSERT_TRUE(group.ok()) << group.status().message();
  const auto inside = Inside(**group, kShort);
  ASSERT_TRUE(inside.ok()) << inside.status().message();
  EXPECT_GT(inside->per_second, 0);
  EXPECT_GT(inside->p50.count(), 0);
  Load by_log = kShort;
  by_log.proposer = Proposer::kLog;
  const auto log_thread = Inside(**group, by_log);
  ASSERT_TRUE(log_thread.ok()) << log_thread.status().message();
  EXPECT_GT(log_thread->per_second, 0);
  const auto socket =
      UntilCounted(kShort, [&](const Load& load) { return (*group)->LoadThroughSocket(load); });
  ASSERT_TRUE(socket.ok()) << socket.status().message();
  EXPECT_GT(socket->per_second, 0);
  EXPECT_GT(ResidentBytes((*group)->node(0).pid()), 1u << 20);
  EXPECT_GT(DirectoryBytes((*group)->directory(0)), 1u << 20);
}

TEST(LogBench, AnotherNodeLeadsAfterTheLeaderIsKilled) {
  test_support::TempDir dir;
  auto group = LogGroup::StartOurs(
      {.directory = dir.path(), .nodes = 3, .program = tests::BinDir() + "/assent-log-bench"});
  ASSERT_TRUE(group.ok()) << group.status().message();
  const auto leader = (*group)->Leader();
  ASSERT_TRUE(leader.ok()) << leader.status().message();
  (*group)->node(*leader).Kill9();
  const auto rates = Inside(**group, kShort);
  ASSERT_TRUE(rates.ok()) << rates.status().message();
  EXPECT_NE(*(*group)->Leader(), *leader);
}

TEST(LogBench, LoadsOursOnEtcd) {
  auto etcd = test_support::EtcdServers::Create();
  if (etcd.status().code() == Code::kNotFound) GTEST_SKIP() << etcd.status().message();
  ASSERT_TRUE(etcd.ok()) << etcd.status().message();
  test_support::TempDir dir;
  auto group = LogGroup::StartOnEtcd(
      {.directory = dir.path(), .nodes = 1, .program = tests::BinDir() + "/assent-log-bench"},
      (*etcd)->endpoints());
  ASSERT_TRUE(group.ok()) << group.status().message();
  const auto inside = Inside(**group, kShort);
  ASSERT_TRUE(inside.ok()) << inside.status().message();
  EXPECT_GT(inside->per_second, 0);
}

TEST(LogBench, LoadsTheDisk) {
  test_support::TempDir dir;
  const auto rates =
      UntilCounted(kShort, [&](const Load& load) { return LoadDisk(dir.path(), load); });
  ASSERT_TRUE(rates.ok()) << rates.status().message();
  EXPECT_GT(rates->per_second, 0);
}

}  // namespace
}  // namespace assent::bench
