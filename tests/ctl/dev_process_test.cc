// Arguments, directory and processes of `assentctl dev`. Its database is down in all of these.
#include <fstream>

#include "tests/ctl/dev_process.h"

#include <gmock/gmock.h>

#include <sstream>
#include <utility>

#include "base/net/address.h"
#include "base/socket/sockets.h"
#include "ctl/dev/cluster.h"

namespace assent::test_support {
namespace {

class DevProcessTest : public testing::Test {
 protected:
  void TearDown() override { ExpectNoPassword(dev_.Output()); }
  static void ExpectNoPassword(const std::string& text) {
    EXPECT_THAT(text, testing::Not(testing::HasSubstr("hunter2")));
  }
  bool PortsAreFree() const {
    return net::CheckCanListen("", dev_.listen, false).ok() &&
           net::CheckCanListen("", dev_.agent, false).ok();
  }

  DevProcess dev_;
  const std::string url_ = "mysql://u:hunter2@127.0.0.1:" + std::to_string(PickFreePort()) + "/d";
  const std::string down_ = "stock=" + url_;
};

TEST_F(DevProcessTest, BadArgumentsAreNamedWithoutThePassword) {
  const std::pair<Argv, std::string> cases[] = {
      {{url_ + "?sslmode=require"}, "has no name"},
      {{"My-Stock=" + url_}, "invalid resource name"},
      {{down_, down_}, "given twice"},
      {{"stock="}, "stock: the URL is empty"},
      {{"stock=env:UNSET"}, "UNSET is not set"},
      {{down_ + "?frob=1"}, "\"frob\" is not supported"},
      {{"--data-dir", down_, down_}, "a URL follows"},
      {{"--timeout-ms", down_}, "--timeout-ms"},
      {{"--json", down_}, "does not apply"},
      {{"--listen=7500", down_}, "loopback address and a port"}};
  for (const auto& [arguments, cause] : cases) {
    dev_.Start(arguments);
    EXPECT_EQ(dev_.ExitCode(), 2);
    EXPECT_TRUE(dev_.Prints(cause));
    ExpectNoPassword(dev_.Output());
  }
  EXPECT_FALSE(std::filesystem::exists(dev_.dir.File(".assent-dev")));
}

TEST_F(DevProcessTest, HidesPasswordsAndStopsOnInterrupt) {
  dev_.Start({down_}, {{"ASSENT_CONFIG", "/missing"}, {"ASSENT_TLS_CA_FILE", "/missing"}});
  ASSERT_TRUE(dev_.Prints("start the database"));
  std::vector<pid_t> pids = ChildrenOf(dev_.process->pid());
  ASSERT_EQ(pids.size(), 2u);
  pids.push_back(dev_.process->pid());
  for (pid_t pid : pids) {
    const std::string line = ReadFile("/proc/" + std::to_string(pid) + "/cmdline");
    EXPECT_THAT(line, testing::HasSubstr("--listen"));
    ExpectNoPassword(line);
  }
  dev_.process->Signal(SIGINT);
  EXPECT_EQ(dev_.ExitCode(), 0);
  EXPECT_TRUE(PortsAreFree());
  EXPECT_FALSE(dev_.IsReady());
  EXPECT_EQ(dev_.Shell("stat -c %a .assent-dev; grep -rl hunter2 .").output, "700\n");
}

TEST_F(DevProcessTest, LocksItsDirectoryUntilKilledAndLeavesNoOrphans) {
  dev_.Start({down_});
  ASSERT_TRUE(dev_.Prints("waiting: "));
  DevProcess second;
  const Argv same = {down_, "--check", "--data-dir", dev_.dir.File(".assent-dev")};
  second.Start(same);
  EXPECT_EQ(second.ExitCode(), 1);
  EXPECT_TRUE(second.Prints("in use by another"));
  dev_.process->Kill9();
  ASSERT_TRUE(WaitUntil([&] { return PortsAreFree(); }));
  second.Start(same);
  EXPECT_EQ(second.ExitCode(), 3) << second.Output();

  std::filesystem::remove_all(dev_.dir.File(".assent-dev/coordinator"));
  second.Start(same);
  EXPECT_TRUE(second.Prints("coordinator is missing"));
  second.Start({down_, "--data-dir=."});
  EXPECT_TRUE(second.Prints("it is not empty"));
}

TEST_F(DevProcessTest, GivesUpOnAServerThatKeepsDying) {
  dev_.Start({down_});
  ASSERT_TRUE(dev_.Prints("waiting: "));
  ASSERT_TRUE(WaitUntil([&] {
    // Only servers: at exit LeakSanitizer starts a child of its own, and waits for it forever.
    for (const pid_t child : ChildrenOf(dev_.process->pid())) {
      std::string name;
      std::ifstream("/proc/" + std::to_string(child) + "/comm") >> name;
      if (name == "assentd" || name == "assent-agent") KillAllAndWait({child});
    }
    return !dev_.process->Running();
  }));
  EXPECT_EQ(dev_.ExitCode(), 1);
  EXPECT_TRUE(dev_.Prints("stopping, because assent"));
}

TEST_F(DevProcessTest, OnlyADefaultPortInUseIsReplaced) {
  const auto taken = net::Listen("", dev_.agent);
  ASSERT_TRUE(taken.ok());
  dev_.Start({down_});
  EXPECT_EQ(dev_.ExitCode(), 1);
  EXPECT_TRUE(dev_.Prints("--agent-listen"));
  EXPECT_TRUE(net::CheckCanListen("", dev_.listen, false).ok());

  std::ostringstream warning;
  EXPECT_NE(*ctl::dev::ChooseAddress("--listen", "", taken->port, warning), dev_.agent);
  EXPECT_THAT(warning.str(), testing::HasSubstr("is in use"));
}

}  // namespace
}  // namespace assent::test_support
