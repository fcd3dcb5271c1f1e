#include "adapters/common/database_url.h"

#include <gmock/gmock.h>

#include <cstdlib>
#include <string>
#include <utility>

#include "adapters/common/remedy.h"

namespace assent::adapters {
namespace {

class DatabaseUrlTest : public testing::Test {
 protected:
  using Case = std::pair<std::string, std::string>;

  void SetUp() override { TearDown(); }
  void TearDown() override {
    for (const char* name : {"PGHOST", "PGPORT", "PGUSER", "PGSSLMODE"}) unsetenv(name);
  }

  // Everything but the password, or the error.
  static std::string Shown(const std::string& text) {
    Result<DatabaseUrl> url = ParseDatabaseUrl(text);
    const Status status = url.ok() ? CompleteDatabaseUrl(&*url) : url.status();
    if (!status.ok()) return "error: " + status.message();
    std::string shown = url->kind + " " + url->user + " " + LocationOf(*url);
    if (!url->tls_ca_file.empty()) shown += " ca=" + url->tls_ca_file;
    for (const auto& [name, value] : url->parameters) shown += " " + name + "=" + value;
    for (const std::string& name : url->unused) shown += " unused:" + name;
    return shown;
  }
};

TEST_F(DatabaseUrlTest, ReadsTheFormsOfCommonDrivers) {
  const Case cases[] = {
      {"postgres://u:p@h/d", "postgresql u h:5432/d"},
      {" 'PostgreSQL+asyncpg://u@h:6/d'\r\n", "postgresql u h:6/d"},
      {"jdbc:mariadb://h/d?user=u@srv&password=p@ss", "mariadb u@srv h:3306/d"},
      {"mysql+pymysql://u@srv:p@h/my%20d?charset=utf8mb4", "mysql u@srv h:3306/my d"},
      {"mysql://u:p@[::1]:7/d", "mysql u [::1]:7/d"},
      {"postgresql://u@[fe80::1%25eth0]/d", "postgresql u [fe80::1%eth0]:5432/d"},
      {"postgresql://u@/d", "postgresql u /var/run/postgresql:5432/d"},
      {"postgresql://u@%2Frun%2Fpg:9/d", "postgresql u /run/pg:9/d"},
      {"postgresql://?host=/run/pg&port=9&user=u&dbname=d", "postgresql u /run/pg:9/d"},
      {"mysql://u@localhost/d?unix_socket=/s.sock", "mysql u /s.sock:3306/d"},
      {"mysql://u@h/d?ssl-mode=REQUIRED", "mysql u h:3306/d sslmode=require"},
      {"jdbc:mysql://u@h/d?useSSL=false", "mysql u h:3306/d sslmode=disable"},
      {"mysql://u@h/d?ssl=true&ssl_ca=/c", "mysql u h:3306/d ca=/c sslmode=verify-full"},
      {"postgres://u@h/d?schema=A%20b", "postgresql u h:5432/d options=-c search_path=\"A\\ b\""},
      {"postgres://u@h/d?connection_limit=5", "postgresql u h:5432/d unused:connection_limit"}};
  for (const auto& [url, shown] : cases) EXPECT_EQ(Shown(url), shown) << url;
}

TEST_F(DatabaseUrlTest, ReadsEncodedAndUnencodedPasswords) {
  std::vector<Case> cases = {{"p%40ss%2f%25", "p@ss/%"}, {"100%_%41", "100%_%41"}, {"pä", "pä"}};
  for (char a = ' '; a <= '~'; ++a) {
    for (char b : std::string("@:/?#&=%+")) {
      const std::string password{'1', a, 'x', b, 'y'};
      cases.emplace_back(password, password);
    }
  }
  for (const auto& [written, meant] : cases) {
    const std::string url = "mysql://u:" + written + "@h/d?sslmode=disable";
    ASSERT_EQ(Shown(url), "mysql u h:3306/d sslmode=disable") << url;
    EXPECT_EQ(ParseDatabaseUrl(url)->password, meant);
  }
}

TEST_F(DatabaseUrlTest, ErrorsNameTheCauseAndNeverThePassword) {
  const Case cases[] = {{"", "empty"},
                        {"u:secret@h/d", "no scheme"},
                        {"u:secret://x@h/d", "scheme is not supported"},
                        {"sqlite://u:secret@h/d", "\"sqlite\""},
                        {"mysql://u:secret/d", "port"},
                        {"mysql://u:secret@h:70000/d", "port"},
                        {"mysql://u:secret@::1/d", "[brackets]"},
                        {"mysql://u:secret@[::1/d", "IPv6"},
                        {"mysql://u:secret@a,b/d", "several hosts"},
                        {"mysql://u:secret@h", "no database"},
                        {"mysql://u:secret%00@h/d", "control character"},
                        {"mysql://u:secret@h/d@b", "ambiguous"},
                        {"mysql://h:1/d?x=1&password=a@secret/b", "ambiguous"},
                        {"mysql://h/d;password=secret", "database name"},
                        {"mysql://h/d?user=u;password=secret", "another parameter"},
                        {"mysql://h/d?password=a&secret", "parameter number 2"},
                        {"mysql://h/d?sslpassword=secret", "\"sslpassword\" is not supported"},
                        {"mysql://u:a@h/d?password=secret", "contradicts"},
                        {"mysql://h/d?serverTimezone=UTC", "\"serverTimezone\" is not supported"},
                        {"mysql://h/d?sslmode=requir", "\"sslmode=requir\" must be"},
                        {"mysql://h/d?charset=latin1", "UTF-8"},
                        {"mysql://h/d?schema=a", "only for PostgreSQL"},
                        {"postgres://h/d?sslmode=verify-full", "sslrootcert=FILE"},
                        {"postgres://h/d?sslmode=disable&sslrootcert=/c", "remove one"},
                        {"postgres:///d?sslmode=require", "unix socket"}};
  for (const auto& [url, cause] : cases) {
    EXPECT_THAT(Shown(url),
                testing::AllOf(testing::StartsWith("error: "), testing::HasSubstr(cause),
                               testing::Not(testing::HasSubstr("secret"))))
        << url;
  }
}

TEST_F(DatabaseUrlTest, OmittedPartsComeFromLibpqVariables) {
  setenv("PGHOST", "other", 1);
  setenv("PGPORT", "6", 1);
  setenv("PGUSER", "me", 1);
  EXPECT_EQ(Shown("postgres:///d"), "postgresql me other:6/d");
  EXPECT_EQ(Shown("postgres://u@h:7/d"), "postgresql u h:7/d");
  EXPECT_EQ(Shown("mysql://u@h/d"), "mysql u h:3306/d");
}

TEST(RemedyTest, OnlyWholeStatementsComeOutAsSql) {
  const Remedy split =
      SplitRemedy(JoinRemedy({"role a\nSQL: prose", {"SELECT 1", "SELECT ';'", "SELECT \"\n\""}}));
  EXPECT_THAT(split.sql, testing::ElementsAre("SELECT 1", "SELECT ';'"));
  EXPECT_THAT(split.text, testing::HasSubstr("not all of the SQL"));
  EXPECT_THAT(SplitRemedy(JoinRemedy({"", {std::string(5000, 'x')}})).sql, testing::IsEmpty());
}

}  // namespace
}  // namespace assent::adapters
