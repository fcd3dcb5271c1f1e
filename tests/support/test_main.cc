// The entry point of every test program. Tests whose names start with "Perf" assert latency, rate
// or CPU use and need an idle machine, so they run only if the filter names them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  const std::string filter = GTEST_FLAG_GET(filter);
  const size_t exclusions = filter.find('-');
  if (filter.substr(0, exclusions).find("Perf") == std::string::npos) {
    GTEST_FLAG_SET(filter, filter + (exclusions == std::string::npos ? "-" : ":") + "*.Perf*");
  }
  return RUN_ALL_TESTS();
}
