// The console in a browser, before a group at work: what it shows, how soon, and for whom.
// Screenshots are left in build/console; ASSENT_REWRITE=1 renews the one in docs/ that the README
// shows.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>

#include "tests/support/browser.h"
#include "tests/support/paths.h"
#include "tests/support/stop_point.h"
#include "tests/system/group_fixture.h"

namespace assent::system_tests {
namespace {

using std::chrono::seconds;
using std::chrono::steady_clock;
using test_support::Browser;
using testing::IsEmpty;

// What the console promises.
constexpr seconds kSeenWithin{2};
constexpr seconds kSettled{30};
// Each event happens so often and is judged by its median, since any one may meet a stall.
constexpr int kRounds = 3;

// As text of JavaScript.
std::string Quoted(const std::string& text) { return nlohmann::json(text).dump(); }
std::string Says(const std::string& id, const std::string& text) {
  return "document.getElementById('" + id + "').textContent.includes(" + Quoted(text) + ")";
}
const std::string kAllIsWell = Says("state", "every database is served");

class ConsoleTest : public GroupTest {
 protected:
  static void SetUpTestSuite() {
    StartHouse({.coordinators = 3, .http_calls = true});
    auto browser = Browser::Start();
    ASSERT_TRUE(browser.ok()) << browser.status().ToString();
    browser_ = std::move(*browser);
  }
  static void TearDownTestSuite() {
    browser_.reset();
    GroupTest::TearDownTestSuite();
  }

  void SetUp() override {
    GroupTest::SetUp();
    ASSERT_NE(browser_, nullptr) << "the browser did not start";
    ASSERT_TRUE(Page().Resize(1280, 900).ok());
    ASSERT_TRUE(Page().SetDark(false).ok());
  }
  void TearDown() override {
    std::sort(seen_after_.begin(), seen_after_.end());
    if (!seen_after_.empty()) {
      EXPECT_LE(seen_after_[seen_after_.size() / 2], kSeenWithin);
    }
    GroupTest::TearDown();
  }

  static Browser& Page() { return *browser_; }
  // Whether it says there that all is well.
  static testing::AssertionResult OpenAt(const AssentdProcess& node) {
    origin_ = "http://" + node.api_endpoint();
    const Status opened = Page().Open(origin_ + "/");
    if (!opened.ok()) return testing::AssertionFailure() << opened.ToString();
    if (Page().WaitFor(kAllIsWell, kSettled)) return testing::AssertionSuccess();
    return testing::AssertionFailure() << "it says: " << Text("state") << "; "
                                       << testing::PrintToString(Page().Complaints(origin_));
  }
  static std::string Text(const std::string& id) {
    auto text = Page().Evaluate("document.getElementById('" + id + "').textContent");
    return text.ok() ? text->get<std::string>() : text.status().ToString();
  }
  static void Keep(const std::string& name) {
    const std::string dir = tests::BinDir() + "/../console";
    std::filesystem::create_directories(dir);
    const Status kept = Page().Screenshot(dir + "/" + name + ".png");
    EXPECT_TRUE(kept.ok()) << kept.ToString();
  }
  // Once its drawings have something to show.
  static void KeepForReadme() {
    ASSERT_TRUE(Page().Resize(1000, 900).ok());
    ASSERT_TRUE(
        Page().WaitFor("(document.querySelector('#rates polyline')?.points.length ?? 0) >= 110",
                       std::chrono::seconds(240)));
    const Status kept =
        Page().Screenshot(tests::SourceDir() + "/docs/console.png", /*whole=*/false);
    ASSERT_TRUE(kept.ok()) << kept.ToString();
    ASSERT_TRUE(Page().Resize(1280, 900).ok());
  }
  static void ExpectNoComplaints() { EXPECT_THAT(Page().Complaints(origin_), IsEmpty()); }
  // `happen` is seen in time, counted from when it has happened.
  void ExpectSoon(const std::string& condition, const std::function<void()>& happen) {
    happen();
    const auto since = steady_clock::now();
    EXPECT_TRUE(Page().WaitFor(condition, kSettled)) << Text("state");
    seen_after_.push_back(steady_clock::now() - since);
    EXPECT_LE(seen_after_.back(), kSeenWithin + seconds(4)) << Text("state");
  }

 private:
  static inline std::unique_ptr<Browser> browser_;
  static inline std::string origin_;
  std::vector<steady_clock::duration> seen_after_;
};

TEST_F(ConsoleTest, ShowsAGroupAtWorkToTheKeyboardToo) {
  StartLoad({.concurrency = 4, .rollback_percent = 10});
  ASSERT_TRUE(OpenAt(*Leader()));
  ASSERT_TRUE(
      Page().WaitFor("document.querySelectorAll('#slowest tbody a').length >= 10", kSettled));
  ASSERT_TRUE(
      Page().WaitFor("document.querySelectorAll('#aborted tbody a').length >= 1", kSettled));
  ASSERT_TRUE(
      Page().WaitFor("Number(document.querySelector('#tiles dd').textContent) > 0", kSettled));
  EXPECT_THAT(Text("phases"), testing::HasSubstr("prepare bank_pg"));
  EXPECT_THAT(Text("members"), testing::HasSubstr("leader"));
  EXPECT_THAT(Text("aborted"), testing::HasSubstr("client rollback"));
  Keep("group-at-work");
  ASSERT_TRUE(Page().SetDark(true).ok());
  Keep("group-at-work-dark");
  ASSERT_TRUE(Page().SetDark(false).ok());
  if (std::getenv("ASSENT_REWRITE") != nullptr) KeepForReadme();

  // With Tab alone, from the search to the first transaction of a table.
  ASSERT_TRUE(Page().Evaluate("document.getElementById('find').focus()").ok());
  const std::string on_slow = "document.activeElement.closest('#slowest') !== null";
  for (int presses = 0; presses < 200 && !Page().WaitFor(on_slow, {}); ++presses) {
    ASSERT_TRUE(Page().Press("Tab").ok());
  }
  auto gtrid = Page().Evaluate("document.activeElement.textContent");
  ASSERT_TRUE(gtrid.ok());
  ASSERT_TRUE(Page().Press("Enter").ok());
  ASSERT_TRUE(Page().WaitFor(Says("one-facts", gtrid->get<std::string>()), kSettled));
  ASSERT_TRUE(
      Page().WaitFor("document.querySelectorAll('#timeline rect.apply').length >= 3", kSettled))
      << Text("one");
  EXPECT_TRUE(Page().WaitFor("document.activeElement.id === 'one'", kSettled));
  EXPECT_THAT(Text("moments"), testing::HasSubstr("bank_my voted"));
  Keep("transaction");
  ASSERT_TRUE(Page().Press("Escape").ok());
  EXPECT_TRUE(Page().WaitFor("document.getElementById('one').hidden", kSettled));
  ExpectNoComplaints();
}

TEST_F(ConsoleTest, FitsOnAPhone) {
  StartLoad();
  ASSERT_TRUE(Page().Resize(360, 740, /*phone=*/true).ok());
  ASSERT_TRUE(OpenAt(*Leader()));
  ASSERT_TRUE(
      Page().WaitFor("document.querySelectorAll('#slowest tbody a').length >= 10", kSettled));
  auto wide = Page().Evaluate("document.documentElement.scrollWidth");
  ASSERT_TRUE(wide.ok());
  EXPECT_LE(wide->get<int>(), 360);
  Keep("phone");
  ExpectNoComplaints();
}

TEST_F(ConsoleTest, TextOfUsersStaysText) {
  const std::string label = "<img src=x onerror=\"window.hit=1\"><script>window.hit=1</script>";
  auto client = client::Client::Connect({.endpoints = House().endpoints()});
  ASSERT_TRUE(client.ok()) << client.status().ToString();
  auto transaction = client->Begin({.label = label});
  ASSERT_TRUE(transaction.ok()) << transaction.status().ToString();
  ASSERT_TRUE(OpenAt(*Leader()));
  ASSERT_TRUE(Page().WaitFor(Says("live", label), kSettled)) << Text("live");
  ASSERT_TRUE(Page().Evaluate("document.getElementById('find').focus()").ok());
  ASSERT_TRUE(Page().Type("no such text").ok());
  EXPECT_TRUE(Page().WaitFor(Says("live", "None has this text."), kSettled)) << Text("live");
  ASSERT_TRUE(Page().Evaluate("document.getElementById('find').value = ''").ok());
  ASSERT_TRUE(Page().Type("<IMG SRC=x").ok());
  EXPECT_TRUE(Page().WaitFor(Says("live", label), kSettled)) << Text("live");
  ASSERT_TRUE(Page().Evaluate("document.querySelector('#live a').click()").ok());
  EXPECT_TRUE(Page().WaitFor(Says("one-facts", label), kSettled)) << Text("one");
  auto hit = Page().Evaluate("Boolean(window.hit || document.querySelector('img'))");
  ASSERT_TRUE(hit.ok());
  EXPECT_EQ(*hit, false);
  ExpectNoComplaints();
  EXPECT_EQ(transaction->Rollback().outcome, client::Outcome::kAborted);
}

TEST_F(ConsoleTest, AKilledLeaderIsSeenSoonAndSoIsTheNext) {
  for (int round = 0; round < kRounds; ++round) {
    AssentdProcess* leader = Leader();
    ASSERT_NE(leader, nullptr);
    ASSERT_TRUE(OpenAt(*Others(leader).front()));
    const std::string other_leads =
        "!" + Says("state", "Node " + std::to_string(leader->node_id()) + " leads");
    ExpectSoon(other_leads, [&] { leader->Kill9(); });
    Keep("killed-leader");
    const std::string silent = Says("state", "Node " + std::to_string(leader->node_id()) + " at");
    EXPECT_TRUE(Page().WaitFor(silent, kSettled)) << Text("state");
    ASSERT_TRUE(leader->Start().ok());
    EXPECT_TRUE(Page().WaitFor(kAllIsWell, kSettled)) << Text("state");
    ExpectNoComplaints();
  }
}

TEST_F(ConsoleTest, AStoppedCoordinatorIsSeenOnItsOwnPage) {
  for (int round = 0; round < kRounds; ++round) {
    AssentdProcess* follower = Others(Leader()).front();
    ASSERT_TRUE(OpenAt(*follower));
    ExpectSoon(Says("state", "This coordinator does not answer"), [&] { follower->Terminate(); });
    ASSERT_TRUE(follower->Start().ok());
    EXPECT_TRUE(Page().WaitFor(kAllIsWell, kSettled)) << Text("state");
    ExpectNoComplaints();
  }
}

TEST_F(ConsoleTest, EscapeClosesATransactionThoughTheCoordinatorHangs) {
  AssentdProcess* follower = Others(Leader()).front();
  ASSERT_TRUE(OpenAt(*follower));
  ASSERT_TRUE(Page().Evaluate("location.hash = 'gtrid=any'").ok());
  ASSERT_TRUE(Page().WaitFor(Says("one-facts", "any"), kSettled));
  ASSERT_TRUE(test_support::Freeze(follower->pid()));
  EXPECT_TRUE(Page().WaitFor(Says("state", "This coordinator does not answer"), kSettled));
  EXPECT_TRUE(Page().Press("Escape").ok());
  EXPECT_TRUE(Page().WaitFor("document.getElementById('one').hidden", kSettled));
  kill(follower->pid(), SIGCONT);
  EXPECT_TRUE(Page().WaitFor(kAllIsWell, kSettled)) << Text("state");
  ExpectNoComplaints();
}

TEST_F(ConsoleTest, AStoppedAgentIsSeenSoon) {
  for (int round = 0; round < kRounds; ++round) {
    ASSERT_TRUE(OpenAt(*Leader()));
    test_support::AgentProcess& agent = House().postgres_agent();
    ExpectSoon(Says("state", "No agent serves bank_pg"), [&] { agent.Terminate(); });
    EXPECT_THAT(Text("agents"), testing::HasSubstr("gone since"));
    Keep("stopped-agent");
    ASSERT_TRUE(agent.Start().ok());
    EXPECT_TRUE(Page().WaitFor(kAllIsWell, kSettled)) << Text("state");
    ExpectNoComplaints();
  }
}

TEST_F(ConsoleTest, ABranchInDoubtIsSeenSoon) {
  for (int round = 0; round < kRounds; ++round) {
    test_support::AgentProcess& agent = House().mariadb_agent();
    test_support::StopPoint stop("agent.commit.before");
    agent.Terminate();
    ASSERT_TRUE(agent.Start(stop.Env()).ok());
    ASSERT_TRUE(OpenAt(*Leader()));
    StartLoad({.concurrency = 2});
    ExpectSoon(Says("state", "Branches are in doubt on bank_my"), [&] {
      const Status reached = stop.WaitReached(kSettled);
      ASSERT_TRUE(reached.ok()) << reached.ToString();
    });
    EXPECT_THAT(Text("doubt"), testing::HasSubstr("bank_my"));
    Keep("in-doubt");
    stop.Release();
    EXPECT_TRUE(Page().WaitFor(kAllIsWell, kSettled)) << Text("state");
    ExpectNoComplaints();
    EndLoad();
  }
}

}  // namespace
}  // namespace assent::system_tests
