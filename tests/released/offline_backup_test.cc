// `assentd inspect` and `assentd backup` on the data directories of each release.
#include <gmock/gmock.h>

#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>

#include "tests/support/paths.h"
#include "tests/support/process/process.h"
#include "tests/support/process/temp_dir.h"

namespace assent::released {
namespace {

using nlohmann::json;

class OfflineBackup : public testing::Test {
 protected:
  std::string Shell(const std::string& command, int exit_code = 0) {
    const test_support::TempDir output;
    const auto ran =
        test_support::Run({"/bin/bash", "-ec", command},
                          {{"PATH", tests::BinDir() + ":/usr/bin:/bin"}, {"SAMPLE", sample_}},
                          {.working_dir = dir_.path()}, output.File("output"),
                          test_support::kHangTimeout)
            .value();
    EXPECT_EQ(ran.status.code, exit_code) << command << "\n" << ran.output;
    return ran.output;
  }
  // One node's directory, as `data`.
  void Unpack(const std::string& sample) {
    dir_ = {};
    sample_ = tests::TestDataDir() + "/released/" + sample;
    Shell("tar xf \"$SAMPLE/data.tar.xz\"; set -- assentd*/data; mv $1 data");
  }

  test_support::TempDir dir_;
  std::string sample_;
};

TEST_F(OfflineBackup, AccountsForEveryCommitAndChangesNothing) {
  for (const std::string sample :
       {"af61e5c/one", "af61e5c/three", "f5977cc/one", "f5977cc/three", "f5977cc/three-phase",
        "f5977cc/groups", "b9a1a7c/one", "b9a1a7c/three", "b9a1a7c/three-phase", "83dad9e/one",
        "83dad9e/three", "83dad9e/three-phase"}) {
    SCOPED_TRACE(sample);
    Unpack(sample);
    const std::string listing = "find data -printf '%p %s %T@ %C@\\n' | sort";
    const std::string before = Shell(listing);
    const json saved = json::parse(Shell("assentd backup data saved --json"));
    EXPECT_EQ(Shell(listing), before);
    EXPECT_EQ(Shell("stat -c %a saved"), "600\n");
    Shell("assentd --cluster bank --data-dir \"$PWD/restored\" --restore saved");
    Shell("assentd --cluster bank --data-dir \"$PWD/online\" --restore \"$SAMPLE/group.backup\"");
    const json restored = json::parse(Shell("assentd inspect restored --json"))["groups"];
    const json online = json::parse(Shell("assentd inspect online --json"))["groups"];
    ASSERT_EQ(restored.size(), online.size());
    for (size_t group = 0; group < online.size(); ++group) {
      // Without a current commit mark, a member of three can't prove its last decisions.
      int proposed = 0;
      for (const json& one : saved["groups"][group]["transactions"]) {
        proposed += sample.ends_with("/three") && one["detail"] == "commit proposed" ? 1 : 0;
      }
      EXPECT_GT(restored[group]["decisions"], 0);
      EXPECT_EQ(restored[group]["decisions"].get<int>() + proposed, online[group]["decisions"]);
      EXPECT_EQ(restored[group]["paused"], online[group]["paused"]);
    }
  }
}

TEST_F(OfflineBackup, TakesAllGroupsOrNamesTheMissingOne) {
  using testing::HasSubstr;
  Unpack("f5977cc/groups");
  EXPECT_THAT(Shell("assentd inspect data/group-1", 1), HasSubstr("holds only group 1"));
  std::filesystem::remove_all(dir_.File("data/group-1"));
  EXPECT_THAT(Shell("assentd inspect data", 3), HasSubstr("data/group-1 is missing"));
  EXPECT_THAT(Shell("assentd backup data saved", 1), HasSubstr("--allow-damage"));
  Shell("assentd backup data saved --allow-damage");
  const std::string restore = "assentd --cluster bank --data-dir \"$PWD/restored\" --restore saved";
  EXPECT_THAT(Shell(restore + ".group-2", 1), HasSubstr("name the file of group 0"));
  Shell(restore);
}

}  // namespace
}  // namespace assent::released
