// Text in CSV is neither a formula nor a terminal command.
#include "ctl/output/csv.h"

#include <gtest/gtest.h>

namespace assent::ctl {
namespace {

TEST(Csv, FormulasGetAnApostrophe) {
  for (const std::string text : {"=1+1", "+49", "-5", "@SUM(1)", "\tx", " =1", "\n=1",
                                 "\uFF1D"
                                 "1"}) {
    EXPECT_EQ(InertText(text), "'" + text);
  }
}

TEST(Csv, ControlCharactersAreEscaped) {
  EXPECT_EQ(InertText("\x1b[31m \xc2\x9b \x7f a\rb"), R"(\x1b[31m \u009b \x7f a\rb)");
}

TEST(Csv, OrdinaryTextIsUnchanged) {
  for (const char* text : {"", " ", "a=b", "C:\\x", "Zürich", "a\tb\nc\r\nd", "a\u200F"}) {
    EXPECT_EQ(InertText(text), text);
  }
}

TEST(Csv, SeparatorsAreQuoted) {
  EXPECT_EQ(CsvCell("a;=1"), R"("a;=1")");
  EXPECT_EQ(CsvCell(R"(a",=1)"), R"("a"",=1")");
}

}  // namespace
}  // namespace assent::ctl
