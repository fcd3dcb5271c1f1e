// Each kind of database is described once (adapters/common/kinds.h), can be opened, and is named
// nowhere else in the programs.
#include "adapters/common/kinds.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <regex>
#include <set>
#include <string>

#include "adapters/make_resource_manager.h"
#include "tests/support/paths.h"

namespace assent::adapters {
namespace {

namespace fs = std::filesystem;

const Gid kGid{
    .gtrid = {.cluster = "prod-eu", .incarnation = 7, .group = 7, .epoch = 42, .seq = 1000},
    .bqual = {.resource = "orders", .branch = 2, .attempt = 1}};

TEST(KindsTest, EachIsDescribedInFullAndHasAnAdapter) {
  std::set<std::string_view> names;
  for (const Kind& kind : Kinds()) {
    SCOPED_TRACE(kind.name);
    EXPECT_TRUE(names.insert(kind.name).second) << "two kinds of one name";
    EXPECT_EQ(FindKind(kind.name), &kind);
    EXPECT_EQ(KindOfServer(std::string(kind.product) + " 1.0"), &kind);
    EXPECT_FALSE(kind.session_id_sql.empty());
    auto made = MakeResourceManager(kind.name, {.cluster = "prod-eu", .resource = "orders"});
    EXPECT_TRUE(made.ok()) << made.status().ToString();
  }
  EXPECT_TRUE(names.contains(kDefaultKind));
}

TEST(KindsTest, HandSqlEndsABranchAsItsApplicationWould) {
  for (const Kind& kind : Kinds()) {
    const BranchStatements steps = kind.statements(kGid);
    const HandSql sql = kind.hand_sql(kGid);
    EXPECT_EQ(sql.commit, steps.commit + ";");
    EXPECT_EQ(sql.rollback, steps.rollback + ";");
    EXPECT_FALSE(sql.inspect.empty());
  }
}

TEST(KindsTest, LaterVotesOfASessionDontClaimTheNumbersOfItsFirst) {
  EXPECT_EQ(
      FindKind("mariadb")->later_evidence("id=a witness=row gtid=0-4-17 conn=5@9 app=finishes"),
      "id=a witness=row gtid=0-4- conn=5@9 app=finishes");
  EXPECT_EQ(FindKind("mariadb")->later_evidence("id=a gtid=0-4-17"), "id=a gtid=0-4-");
  EXPECT_EQ(FindKind("mariadb")->later_evidence("id=a conn=5@9"), "id=a conn=5@9");
  EXPECT_EQ(FindKind("postgresql")->later_evidence("xid=7 sys=1"), "xid={} sys=1");
  EXPECT_EQ(FindKind("postgresql")->later_evidence("xid=7 sys=1 db=2 tli=03 app=holds"),
            "xid={} sys=1 db=2 tli=3 app=holds")
      << "no standby has it yet";
}

TEST(KindsTest, AnUnknownOneIsRefusedWithThoseThatAreKnown) {
  EXPECT_EQ(FindKind("oracle"), nullptr);
  EXPECT_EQ(KindOfServer("Oracle 23"), nullptr);
  auto made = MakeResourceManager("oracle", {.resource = "orders"});
  ASSERT_FALSE(made.ok());
  EXPECT_EQ(made.status().message(),
            "resource orders: kind \"oracle\" is not known; one of: postgresql, mariadb, mysql");
}

// What the programs do differently for one database belongs into its Kind.
TEST(KindsTest, NoProgramNamesADatabase) {
  std::string names;
  for (const std::string& name : KindNames()) names += (names.empty() ? "" : "|") + name;
  const std::regex literal("\"[^\"]*(" + names + ")[^\"]*\"", std::regex::icase);
  size_t files = 0;
  for (const char* part : {"base", "client", "coordinator", "ctl", "participant-agent", "txlog"}) {
    for (const auto& entry :
         fs::recursive_directory_iterator(fs::path(tests::SourceDir()) / part)) {
      if (entry.path().extension() != ".cc" && entry.path().extension() != ".h") continue;
      // Each of these integrates one driver, as an adapter does.
      if (entry.path().parent_path().filename() == "drivers") continue;
      ++files;
      std::ifstream file(entry.path());
      std::string line;
      for (size_t number = 1; std::getline(file, line); ++number) {
        if (line.find_first_not_of(' ') == line.find("//")) continue;
        if (line.find('"') == std::string::npos || line.starts_with("#include \"client/drivers/"))
          continue;
        EXPECT_FALSE(std::regex_search(line, literal))
            << entry.path().string() << ':' << number << ": " << line;
      }
    }
  }
  EXPECT_GT(files, 200u);
}

}  // namespace
}  // namespace assent::adapters
