// The options that hold addresses: `advertise`, and `url` and `url_env` in a [[resource]].
#include <gmock/gmock.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <string>
#include <utility>

#include "participant-agent/server/config/options.h"
#include "tests/support/inputs/doc_page.h"

namespace assent::agent {
namespace {

class UrlOptionsTest : public testing::Test {
 protected:
  // Returns the problems, and checks that neither they nor the logged options show the password.
  std::string Parse(const std::string& lines,
                    const std::string& head = "[[resource]]\nname='r'\n") {
    const std::string file = testing::TempDir() + "assent-url-" + std::to_string(::getpid());
    std::ofstream(file) << "agent_id = 'a'\ndata_dir = '/var/lib/a'\n" << head << lines << "\n";
    options_ = {};
    OptionSet set("assent-agent", "");
    AddOptions(set, &options_);
    const std::string problems = set.Parse({"--config", file}, {}).status().message();
    std::remove(file.c_str());
    EXPECT_THAT(problems.empty() ? testing::PrintToString(set.Effective()) : problems,
                testing::Not(testing::HasSubstr("secret")));
    return problems;
  }
  std::string Resolved(size_t index = 0) const {
    const ResourceOptions& r = options_.resources.at(index);
    return r.kind + " " + r.user + ":" + *ReadPassword(r) + " " + r.host + ":" +
           std::to_string(r.port) + "/" + r.database;
  }

  Options options_;
};

TEST_F(UrlOptionsTest, AdvertiseMustBeAnAddressForClients) {
  const std::string resource = "[[resource]]\nname='r'\nurl='mysql://u@h/d'";
  for (const std::string bad : {"h", "h:0", "0.0.0.0:1", "[::]:1", "unix:/a", "a b:1"}) {
    EXPECT_THAT(Parse(resource, "advertise='" + bad + "'\n"), testing::HasSubstr("advertise"))
        << bad;
  }
  ASSERT_EQ(Parse(resource, "advertise='db-1.example:9'\n"), "");
  EXPECT_EQ(AdvertisedAddress(options_, 7), "db-1.example:9");
}

TEST_F(UrlOptionsTest, AdvertiseDefaultsToTheBoundAddress) {
  char host[256] = {};
  ASSERT_EQ(::gethostname(host, sizeof(host)), 0);
  const std::string named = std::string(host) + ":7";
  const std::pair<std::string, std::string> cases[] = {{"127.0.0.1:0", "127.0.0.1:7"},
                                                       {"[::1]:7", "[::1]:7"},
                                                       {"0.0.0.0:7", named},
                                                       {"[::]:0", named},
                                                       {"unix:/a", ""}};
  for (const auto& [listen, advertised] : cases) {
    options_.listen = listen;
    EXPECT_EQ(AdvertisedAddress(options_, 7), advertised);
  }
}

TEST_F(UrlOptionsTest, KeysSupplyOrRepeatParts) {
  ASSERT_EQ(Parse("url = 'mysql://u:secret@h/d'"), "");
  EXPECT_EQ(Resolved(), "mysql u:secret h:3306/d");
  ASSERT_EQ(Parse("url = 'mysql://h'\nkind='mariadb'\nhost='h'\nport=7\nuser='u'\ndatabase='d'"),
            "");
  EXPECT_EQ(Resolved(), "mariadb u: h:7/d");
  ASSERT_EQ(Parse("user = 'u'\ndatabase = 'd'"), "");
  EXPECT_EQ(Resolved(), "postgresql u: localhost:0/d");
}

TEST_F(UrlOptionsTest, TheManualsExampleIsRead) {
  setenv("STOCK_URL", "mariadb://u:secret@h/d\r", 1);
  const auto blocks = test_support::DocBlocks("docs/guides/databases.md");
  ASSERT_EQ(Parse(test_support::DocBlockUnder(blocks, "Database URLs", "toml"), ""), "");
  EXPECT_EQ(options_.resources.at(0).url_parameters.at("sslmode"), "require");
  EXPECT_EQ(Resolved(1), "mariadb u:secret h:3306/d");
}

TEST_F(UrlOptionsTest, MistakesAreNamedWithoutThePassword) {
  const std::string url = "url = 'mysql://u:secret@h:1/d'\n";
  const std::pair<std::string, std::string> cases[] = {
      {url + "kind = 'postgresql'", "kind is \"postgresql\", which contradicts"},
      {url + "host = 'localhost'", "host is \"localhost\", which contradicts"},
      {url + "port = 2", "port is \"2\""},
      {url + "user = 'v'", "user is \"v\""},
      {url + "database = 'e'", "database is \"e\""},
      {url + "password_env = 'PATH'", "keep one"},
      {url + "url_env = 'PATH'", "keep one"},
      {"url_env = 'NO_SUCH_VARIABLE'", "NO_SUCH_VARIABLE is not set"},
      {"url_env = 'mysql://u:secret@h/d'", "name of an environment variable"},
      {"url = '${DATABASE_URL}'", "url_env"},
      {"url = mysql://u:secret/d", "url = '...'"},
      {"host = mysql://u:secret@h/d", "not valid TOML"},
      {"host = 'mysql://u:secret@h/d'", "move it to the key url"},
      {"kind = 'mysql://h/d?password=secret'", "must be one of"},
      {"url = 'host=h password=secret'", "no scheme; write SCHEME://USER:PASSWORD@HOST"},
      {"database = 'd'", "user is missing"},
      {"user = 'u'", "database is missing"}};
  for (const auto& [lines, cause] : cases) EXPECT_THAT(Parse(lines), testing::HasSubstr(cause));
}

}  // namespace
}  // namespace assent::agent
