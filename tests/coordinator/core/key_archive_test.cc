#include <gtest/gtest.h>

#include <random>

#include "coordinator/core/decision_table.h"
#include "coordinator/core/scoped_key.h"

namespace assent::coordinator::key_archive_test {
namespace {

Gtrid Numbered(uint64_t epoch, uint64_t seq) { return {"bank", 7, 0, epoch, seq}; }

DecisionTable TableOfSet(uint32_t record_set) {
  DecisionTable table({.key_retention_ticks = 3, .recent_keys_max = 5, .unarchived_keys_max = 900});
  table.Apply(1, GroupStart{"bank", "uuid", 0, 7, record_set});
  return table;
}

TEST(KeyArchive, AnswersLikeATableThatKeepsWholeKeys) {
  std::mt19937 random(38);
  DecisionTable whole = TableOfSet(3);
  DecisionTable compact = TableOfSet(4);
  const std::string services[] = {"", "shop", "shop2"};
  size_t repeats = 0;
  size_t archived = 0;
  for (uint64_t step = 0; step < 4'000; ++step) {
    const std::string& service = services[random() % 3];
    const std::string bare = "order-" + std::to_string(random() % 150);
    const std::string key = service.empty() ? bare : ScopedKey(bare, service);
    const auto known = whole.CommittedWith(key, service);
    ASSERT_EQ(compact.CommittedWith(key, service).has_value(), known.has_value()) << step;
    if (!service.empty()) {
      ASSERT_EQ(compact.CommittedWith(key, service), known) << step;
    }
    repeats += known ? 1 : 0;
    if (known && whole.FindKey(key) == nullptr) continue;
    const Term term = 1 + step / 100;
    Record record = Decision{.gtrid = Numbered(term, step << 27), .client_key = key};
    if (random() % 20 == 0) record = Tick{};
    ASSERT_EQ(compact.Apply(term, record), whole.Apply(term, record)) << step;
    ASSERT_EQ(compact.KeyCount(), whole.KeyCount()) << step;
    archived = std::max(archived, compact.state().archived_keys.size());
  }
  EXPECT_GT(repeats, 500u);
  EXPECT_GT(archived, 50u);
  EXPECT_EQ(whole.state().archived_keys, KeyArchive()) << "older nodes could not read it";
  EXPECT_EQ(whole.KeysMax(), 900u);
  EXPECT_EQ(compact.KeysMax(), TableLimits().keys_max);
}

TEST(KeyArchive, AnExpiredKeyStaysExpiredWhenTheRetentionGrows) {
  KeyArchive archive;
  archive.Add({{"old", {Numbered(1, 1), 1}}, {"new", {Numbered(1, 2), 5}}});
  const KeyArchive before = archive;
  archive.ExpireBefore(3);
  archive.ExpireBefore(0);
  EXPECT_FALSE(archive.Contains("old"));
  EXPECT_EQ(archive.Repeated("new", ""), Numbered(1, 2));
  archive.ExpireBefore(6);
  EXPECT_EQ(archive, KeyArchive());
  EXPECT_TRUE(before.Contains("old"));
}

TEST(KeyArchive, StoresTheDocumentedBytesAndRejectsOthers) {
  KeyArchive archive;
  archive.Add({{"abc", {Numbered(1, 0x0102030405), 0}}});
  const KeySegment& segment = *archive.segments().at(0);
  // The digest is the first example of FIPS 180.
  const KeySegment::Entry entry = {0xba, 0x78, 0x16, 0xbf, 0x8f, 0x01, 0xcf, 0xea, 0x41, 0x41,
                                   0x40, 0xde, 1,    2,    3,    4,    5,    0,    0,    0};
  EXPECT_EQ(segment.entries(), std::vector{entry});
  EXPECT_EQ(KeySegment::Make({}, {entry}), nullptr);
  EXPECT_EQ(KeySegment::Make(segment.origins(), {entry, {}}), nullptr);
}

}  // namespace
}  // namespace assent::coordinator::key_archive_test
