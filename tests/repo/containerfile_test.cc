// deploy/Containerfile installs the packages of every library that the programs of this build ask
// the loader for, and names no package that Debian does not have installed here for that. And it
// copies sources alone.
#include <gtest/gtest.h>

#include <chrono>
#include <regex>
#include <set>
#include <sstream>

#include "tests/support/paths.h"
#include "tests/support/process/process.h"
#include "tests/support/process/temp_dir.h"

namespace assent {
namespace {

std::string OutputOf(const test_support::Argv& argv) {
  test_support::TempDir dir;
  auto ran =
      test_support::Run(argv, {{"LC_ALL", "C"}}, {}, dir.File("out"), std::chrono::seconds(30));
  EXPECT_TRUE(ran.ok()) << ran.status().ToString();
  EXPECT_TRUE(ran.ok() && ran->status.ok()) << argv[0] << ": " << (ran.ok() ? ran->output : "");
  return ran.ok() ? ran->output : "";
}

// What each program names itself, without what its libraries need in turn: apt brings that.
std::set<std::string> NeededPackages() {
  std::set<std::string> libraries, packages;
  const std::regex needed("NEEDED +(\\S+)");
  for (const char* program : {"assentd", "assentctl", "assent-agent"}) {
    const std::string headers = OutputOf({"objdump", "-p", tests::BinDir() + "/" + program});
    for (auto it = std::sregex_iterator(headers.begin(), headers.end(), needed);
         it != std::sregex_iterator(); ++it) {
      libraries.insert((*it)[1]);
    }
  }
  for (const std::string& library : libraries) {
    if (library.starts_with("libasan") || library.starts_with("libubsan")) continue;
    std::istringstream owners(OutputOf({"dpkg-query", "-S", "*/" + library}));
    for (std::string owner; std::getline(owners, owner);) {
      const bool of_this_machine =
          owner.find("lib32/") == owner.npos && owner.find("libx32/") == owner.npos;
      if (of_this_machine) packages.insert(owner.substr(0, owner.find(':')));
    }
  }
  return packages;
}

TEST(ContainerfileTest, InstallsWhatTheProgramsLoad) {
#if defined(__SANITIZE_ADDRESS__)
  GTEST_SKIP() << "with a sanitizer the programs ask for what their libraries need, too";
#endif
  std::set<std::string> needed = NeededPackages();
  ASSERT_GT(needed.size(), 8u);
  // In every image of Debian.
  for (const char* base : {"libc6", "libgcc-s1", "libstdc++6", "zlib1g"}) needed.erase(base);
  const std::string file = test_support::ReadFile(tests::SourceDir() + "/deploy/Containerfile");
  std::set<std::string> installed;
  const std::regex line("\n {6}(lib\\S+) ");
  for (auto it = std::sregex_iterator(file.begin(), file.end(), line); it != std::sregex_iterator();
       ++it) {
    installed.insert((*it)[1]);
  }
  EXPECT_EQ(installed, needed);
}

// curl only recommends the package, and the trace exporter needs it for a public collector.
TEST(ContainerfileTest, InstallsCaCertificates) {
  const std::string file = test_support::ReadFile(tests::SourceDir() + "/deploy/Containerfile");
  EXPECT_NE(file.find(" ca-certificates ", file.rfind("\nFROM ")), std::string::npos);
}

// `COPY . .` would take this machine's build directory along, whose cache CMake refuses elsewhere.
TEST(ContainerfileTest, TakesNothingThatWasBuiltHere) {
  auto lines = [](const std::string& name) {
    std::istringstream file(test_support::ReadFile(tests::SourceDir() + "/" + name));
    std::set<std::string> all;
    for (std::string line; std::getline(file, line);) {
      if (!line.empty() && line[0] != '#') all.insert(line);
    }
    return all;
  };
  const std::set<std::string> kept_out = lines(".dockerignore");
  EXPECT_TRUE(kept_out.contains(".git"));
  // What git ignores, in the other syntax: relative to the top, unless it says **.
  for (std::string line : lines(".gitignore")) {
    if (line.starts_with('/')) {
      line = line.substr(1);
    } else if (line.find('*') != line.npos) {
      line = "**/" + line;
    }
    if (line.ends_with('/')) line.pop_back();
    EXPECT_TRUE(kept_out.contains(line)) << line;
  }
}

}  // namespace
}  // namespace assent
