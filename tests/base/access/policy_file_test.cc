#include "base/access/policy_file.h"

#include <gmock/gmock.h>

#include "ctl/certs/x509.h"

namespace assent::access {
namespace {

using testing::ElementsAre;

Result<Policy> WithAdmin(const std::string& rest) {
  return ParsePolicy("mode = 'enforce'\n[admin.root]\n" + rest, "p.toml");
}

TEST(PolicyFileTest, GrantsMatchWholeNamesUnlessTheyEndWithAStar) {
  const Policy policy =
      WithAdmin(
          "[service.shop]\nwrite = ['orders', 'shard_*']\nread = ['stock']\nlocks = ['shop/']")
          .value();
  const Principal& shop = *policy.Find({.names = {"shop"}});
  EXPECT_TRUE(shop.write.Match("shard_7"));
  EXPECT_FALSE(shop.write.Match("orders_2"));
  EXPECT_FALSE(shop.write.Match("stock"));
  EXPECT_TRUE(shop.read.Match("orders"));
  EXPECT_TRUE(shop.locks.Match("shop/a"));
  EXPECT_FALSE(shop.locks.Match("shopping"));
}

TEST(PolicyFileTest, IdentitiesReplaceTheNameAndARevokedSectionCoversThem) {
  const Policy policy = WithAdmin(
                            "[service.shop]\nidentities = ['spiffe://x/shop']\n[revoked]\nnames = "
                            "['shop']\nserials = ['00:0a:Bc']")
                            .value();
  EXPECT_EQ(policy.Find({.names = {"shop"}}), nullptr);
  EXPECT_EQ(policy.Find({.names = {"spiffe://x/shop", "root"}})->name, "shop");
  EXPECT_TRUE(policy.Revokes({.names = {"spiffe://x/shop"}}));
  EXPECT_TRUE(policy.Revokes({.names = {"root"}, .serial = "ABC"}));
  EXPECT_FALSE(policy.Revokes({.names = {"root"}, .serial = "ABC0"}));
}

TEST(PolicyFileTest, ErrorsNameFileLineAndRemedy) {
  std::string deep = "a";
  for (int i = 0; i < 100'000; ++i) deep += ".a";
  const std::tuple<std::string, int, std::string> cases[] = {
      {"[service.shop", 3, "write sections as"},
      {"[services.shop]", 3, "[ROLE.NAME]"},
      {"[service]\nwrite = []", 4, "write [service.NAME]"},
      {"[service.shop.example.com]", 3, "quote a name"},
      {"[service.shop]\nwrites = []", 4, "use identities, write, read, locks"},
      {"[service.shop]\nwrite = 'orders'", 4, "for example write = ["},
      {"[service.shop]\nwrite = [\n'a, b']", 5, "not a resource name"},
      {"[service.shop]\nlocks = ['']", 4, "1 to 2048 bytes"},
      {"[service.shop]\nread = ['*_pg']", 4, "move it to the end"},
      {"[service.shop]\nidentities = ['spiffe://x/*']", 4, "list each identity"},
      {"[service.shop]\nidentities = ['root']", 3, "also in [admin.root]"},
      {"[monitor.root]", 3, "one role"},
      {"[monitor.m]\nread = ['*']", 4, "use identities"},
      {"[admin.root]", 3, "remove the duplicate"},
      {"mode = 'report'", 3, "above the first section"},
      {"[revoked]\nserials = ['shop']", 4, "certs show"},
      {"[revoked]\nnames = ['shop ']", 4, "surrounding spaces"},
      {"[revoked]\nnames = ['root']", 1, "lock out every admin"},
      {"identities = []", 1, "lock out every admin"},
      {deep + " = 1", 3, "one list entry per line"},
      {"a = " + std::string(100'000, '['), 3, "not valid TOML"},
      {std::string(kPolicyBytesMax, '#'), 1, "256 KiB"},
  };
  for (const auto& [text, line, remedy] : cases) {
    EXPECT_THAT(WithAdmin(text).status().message(),
                testing::AllOf(testing::StartsWith("p.toml:" + std::to_string(line) + ": "),
                               testing::HasSubstr(remedy)))
        << text.substr(0, 100);
  }
  EXPECT_THAT(ParsePolicy("", "p").status().message(), testing::HasSubstr("mode is missing"));
  EXPECT_THAT(ParsePolicy("mode = 'off'", "p").status().message(),
              testing::HasSubstr("invalid mode"));
}

TEST(IdentityTest, OneKindOfNameCannotPassForAnother) {
  const auto authority =
      certs::Authority::Load(certs::MakeAuthority(certs::PlanAuthority("1", {})).value());
  const auto names = [&](const std::string& name, const std::string& uri) {
    const std::string pem = authority->Sign({.name = name, .uris = {uri}})->certificate_pem;
    EXPECT_EQ(OfPem(pem)->serial, NormalSerial(certs::ReadCertificates(pem).at(0).serial));
    return OfPem(pem)->names;
  };
  EXPECT_THAT(names("shop", "spiffe://x/shop"), ElementsAre("spiffe://x/shop", "shop"));
  EXPECT_THAT(names("spiffe://x/root", "root"), ElementsAre());
  EXPECT_THAT(names("unix:root", "unix:0"), ElementsAre());
  EXPECT_THAT(names("shop\nroot", "x://y"), ElementsAre("x://y"));
}

}  // namespace
}  // namespace assent::access
