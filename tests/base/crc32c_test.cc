#include "base/crc32c.h"

#include <gtest/gtest.h>

namespace assent {
namespace {

// Vectors of RFC 3720, appendix B.4.
TEST(Crc32c, KnownVectors) {
  std::string ascending;
  for (char c = 0; c < 32; ++c) ascending += c;
  EXPECT_EQ(Crc32c(std::string(32, '\0')), 0x8A9136AAu);
  EXPECT_EQ(Crc32c(std::string(32, '\xFF')), 0x62A8AB43u);
  EXPECT_EQ(Crc32c(ascending), 0x46DD794Eu);
  EXPECT_EQ(Crc32c("123456789"), 0xE3069283u);
  EXPECT_EQ(Crc32c(""), 0u);
}

// The library selects different code by length and alignment.
TEST(Crc32c, MatchesTheBitwiseDefinition) {
  std::string bytes;
  for (unsigned i = 0; i < 10'000; ++i) bytes += static_cast<char>(i * i >> 3);
  for (size_t start = 0; start < 8; ++start) {
    uint32_t crc = ~0U;
    for (size_t size = 1; start + size <= bytes.size(); ++size) {
      crc ^= static_cast<uint8_t>(bytes[start + size - 1]);
      for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) * 0x82F63B78);
      ASSERT_EQ(Crc32c(std::string_view(bytes).substr(start, size)), ~crc) << start << "+" << size;
    }
  }
}

TEST(Crc32c, ContinuesOverSplits) {
  std::string text = "the decision is durable before anybody hears of it";
  for (size_t cut = 0; cut <= text.size(); ++cut) {
    EXPECT_EQ(Crc32c(text.substr(cut), Crc32c(text.substr(0, cut))), Crc32c(text));
  }
}

}  // namespace
}  // namespace assent
