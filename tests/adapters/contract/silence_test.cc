// The server ends the sessions of an agent that has gone silent, and no others.
#include <linux/filter.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <filesystem>
#include <thread>

#include "tests/adapters/contract/contract_fixture.h"
#include "tests/support/wait.h"

namespace assent::adapters {
namespace {

using std::chrono::seconds;

class Silence : public contract::Contract {
 protected:
  static bool IsPostgres() { return server().kind().name == "postgresql"; }
  static std::unique_ptr<ResourceManager> OverTcp() {
    ConnectOptions options = server().Options();
    options.host = "127.0.0.1";
    options.examine_timeout = test_support::kHangTimeout;
    return Make(options);
  }
  // This process's open connections to the server receive nothing more, and send no keepalives.
  static void CutConnections() {
    for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
      const int fd = std::stoi(entry.path().filename());
      sockaddr_in peer{};
      socklen_t size = sizeof peer;
      if (getpeername(fd, reinterpret_cast<sockaddr*>(&peer), &size) != 0 ||
          peer.sin_family != AF_INET || ntohs(peer.sin_port) != server().Options().port)
        continue;
      sock_filter drop = BPF_STMT(BPF_RET | BPF_K, 0);
      const sock_fprog program{.len = 1, .filter = &drop};
      const int off = 0;
      ASSERT_EQ(setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program), 0);
      ASSERT_EQ(setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &off, sizeof off), 0);
    }
  }
};
INSTANTIATE_TEST_SUITE_P(Servers, Silence, testing::ValuesIn(contract::ServersUnderTest()),
                         contract::NameOf);

TEST_P(Silence, EachBranchBeginsWithTheTimeout) {
  const auto manager = OverTcp();
  const auto session = Work(*manager);
  const std::string ask = IsPostgres() ? "SELECT current_setting('tcp_user_timeout')::int / 1000"
                                       : "SELECT CAST(@@wait_timeout AS SIGNED)";
  for (const char* sql :
       {"EXPLAIN SELECT 1", IsPostgres() ? "RESET ALL" : "SET wait_timeout = 99", "SELECT 1"}) {
    Start(*session);
    EXPECT_EQ(Execute(*session, ask).rows.at(0).at(0), Value(int64_t{12})) << "before " << sql;
    CollectingSink sink;
    EXPECT_FALSE(Stream(*session, sql, sink).error);
    EXPECT_TRUE(session->Rollback());
  }
}

TEST_P(Silence, DoctorAdvisesSettingsForApplications) {
  const auto advice = [] {
    auto findings = OverTcp()->Examine().value().report.findings;
    std::erase_if(findings, [](const Finding& one) { return one.name != "vanished clients"; });
    return findings;
  };
  const std::vector<Finding> before = advice();
  ASSERT_EQ(before.size(), 1u);
  EXPECT_FALSE(before[0].urgent);
  for (const std::string& sql : before[0].sql) Sql(sql);
  if (before[0].sql.empty()) Sql("SET GLOBAL wait_timeout = 600");
  EXPECT_TRUE(advice().empty());
  if (IsPostgres()) return Sql("ALTER DATABASE bank RESET ALL");
  Sql(before[0].sql.empty() ? "SET GLOBAL wait_timeout = DEFAULT"
                            : "SET GLOBAL tcp_keepalive_time = 0");
}

TEST_P(Silence, PerfFreesTheLocksOfASilentAgent) {
  const auto manager = OverTcp();
  auto session = Work(*manager);
  Start(*session);
  Execute(*session, Increment());
  CutConnections();
  const auto free = [&] {
    return !Query("SELECT id FROM {t} WHERE id = 1 FOR UPDATE SKIP LOCKED").empty();
  };
  EXPECT_FALSE(free());
  // One more heartbeat reaches the server.
  EXPECT_TRUE(test_support::WaitUntil(seconds(18), free));
  const auto closing = std::chrono::steady_clock::now();
  session.reset();
  EXPECT_LT(std::chrono::steady_clock::now() - closing, seconds(2));
}

TEST_P(Silence, PerfKeepsIdleSessionsAndSlowReaders) {
  const auto manager = OverTcp();
  const auto pooled = Work(*manager);
  ExpectUsable(*pooled);
  const Prepared prepared = Prepare(2);
  const auto idle = Work(*manager);
  Start(*idle);
  Execute(*idle, Increment());

  const auto read_slowly = [&](const std::string& sql) {
    const auto reader = Work(*manager);
    Start(*reader);
    CollectingSink sink;
    sink.on_row = [](size_t count) {
      if (count == 1) std::this_thread::sleep_for(seconds(25));
    };
    EXPECT_FALSE(Stream(*reader, sql, sink).error) << sql;
    EXPECT_TRUE(reader->Rollback()) << sql;
  };
  std::thread small(read_slowly, "SELECT 1");
  // It exceeds the socket buffers, and PostgreSQL can't put it into a cursor.
  read_slowly((IsPostgres() ? "WITH d AS (DELETE FROM {t} WHERE false) " : "") +
              ("SELECT repeat('x', 1000) FROM " + server().Numbers(5)));
  small.join();

  EXPECT_EQ(Execute(*idle, IsPostgres() ? "SELECT 1" : "SELECT ROW_COUNT()").rows.at(0).at(0),
            Value(int64_t{1}));
  EXPECT_TRUE(idle->Rollback());
  EXPECT_EQ(End(prepared, Decision::kCommit).finish, Finish::kDone);
  ExpectUsable(*pooled);
}

}  // namespace
}  // namespace assent::adapters
