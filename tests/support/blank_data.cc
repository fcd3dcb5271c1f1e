#include "tests/support/blank_data.h"

#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <system_error>

#include "tests/support/paths.h"
#include "tests/support/process.h"
#include "tests/support/temp_dir.h"

namespace assent::test_support {
namespace {

// With owners and modes.
Status CopyContents(const std::string& from, const std::string& to) {
  const TempDir scratch;
  return RunToEnd({"cp", "-a", from + "/.", to}, {}, {}, scratch.File("cp.log"),
                  std::chrono::seconds(120));
}

// Appears whole or not at all. Where it can't be written, or another process is first, nothing is
// lost.
void KeepCopy(const std::string& directory, const std::filesystem::path& kept) {
  const std::string part = kept.string() + "." + std::to_string(gettid()) + ".part";
  std::error_code ignored;
  std::filesystem::remove_all(part, ignored);
  std::filesystem::create_directories(part, ignored);
  if (CopyContents(directory, part).ok()) std::filesystem::rename(part, kept, ignored);
  std::filesystem::remove_all(part, ignored);
}

}  // namespace

Result<BlankData> FillWithBlankData(const std::string& directory, const std::string& program,
                                    const std::function<Status()>& make) {
  struct stat file {};
  if (stat(FindProgram(program).c_str(), &file) != 0) {
    return NotFound("program " + program + " is not installed");
  }
  // Neither another version of the server nor another user takes these files.
  const std::filesystem::path kept =
      std::filesystem::path(tests::BinDir()).parent_path() / "blank-data" /
      (std::filesystem::path(program).filename().string() + "-" + std::to_string(file.st_size) +
       "-" + std::to_string(file.st_mtime) + "-" + std::to_string(geteuid()));
  if (std::error_code error; std::filesystem::exists(kept, error)) {
    if (Status copied = CopyContents(kept, directory); !copied.ok()) return copied;
    return BlankData::kCopied;
  }
  if (Status made = make(); !made.ok()) return made;
  KeepCopy(directory, kept);
  return BlankData::kMade;
}

}  // namespace assent::test_support
