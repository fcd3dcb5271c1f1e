#include "ctl/dev/directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <thread>

#include "base/files/new_file.h"
#include "base/random.h"
#include "base/read_file.h"
#include "base/visible.h"
#include "ctl/output/json_text.h"

namespace assent::ctl::dev {
namespace {

constexpr char kStateFile[] = "assent-dev.json";

Status UnusableDirectory(const std::string& path, const std::string& why) {
  return FailedPrecondition("data directory " + Visible(path) + ": " + why +
                            "; choose another with --data-dir");
}

}  // namespace

Result<Directory> Directory::Open(const std::string& path) {
  Directory directory;
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (!error) directory.path_ = std::filesystem::canonical(path, error);
  if (error) return UnusableDirectory(path, error.message());
  Status status = directory.Lock();
  if (status.ok())
    status = directory.Has(kStateFile) ? directory.LoadState() : directory.Initialize();
  if (!status.ok()) return status;
  return directory;
}

Status Directory::Lock() {
  // No O_CLOEXEC: the servers inherit the lock, so it lasts until they have exited too.
  lock_ = net::Fd(open(path_.c_str(), O_RDONLY | O_DIRECTORY));
  struct stat found {};
  if (!lock_.valid() || fstat(lock_.get(), &found) != 0) {
    return UnusableDirectory(path_, std::strerror(errno));
  }
  if (found.st_uid != geteuid()) return UnusableDirectory(path_, "it belongs to another user");
  // The servers of a killed predecessor need a moment to exit.
  for (int attempts = 20; flock(lock_.get(), LOCK_EX | LOCK_NB) != 0; --attempts) {
    if (errno != EWOULDBLOCK) return UnusableDirectory(path_, std::strerror(errno));
    if (attempts == 0) return UnusableDirectory(path_, "it is in use by another assentctl dev");
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  return Ok();
}

Status Directory::Initialize() {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(path_, error)) {
    const std::string name = entry.path().filename();
    if (name == "lost+found" || name.starts_with(kStateFile)) continue;  // An interrupted write.
    return UnusableDirectory(path_, "it is not empty, and has no " + std::string(kStateFile));
  }
  if (error) return UnusableDirectory(path_, error.message());
  if (fchmod(lock_.get(), 0700) != 0) return UnusableDirectory(path_, std::strerror(errno));
  const std::string uuid = RandomUuid();
  state_.cluster = "dev-" + uuid.substr(uuid.rfind('-') + 1);
  if (Status saved = SaveState(); !saved.ok()) return saved;
  // A committed copy would give two developers one cluster name.
  return Write(".gitignore", "*\n");
}

Status Directory::LoadState() {
  const Result<std::string> text = ReadFile("state file", File(kStateFile));
  if (!text.ok()) return text.status();
  try {
    const Json saved = Json::parse(*text);
    saved.at("cluster").get_to(state_.cluster);
    saved.at("listen").get_to(state_.listen);
    saved.at("agent_listen").get_to(state_.agent_listen);
    saved.at("locations").get_to(state_.locations);
  } catch (const Json::exception& error) {
    return DataLoss(File(kStateFile) + " is damaged (" + Visible(error.what()) +
                    "); restore it, or choose another --data-dir");
  }
  return Ok();
}

Status Directory::SaveState() const {
  return Write(kStateFile, Dump({{"cluster", state_.cluster},
                                 {"listen", state_.listen},
                                 {"agent_listen", state_.agent_listen},
                                 {"locations", state_.locations}}));
}

bool Directory::Has(const std::string& name) const {
  return ::access(File(name).c_str(), F_OK) == 0;
}

Status Directory::Write(const std::string& name, const std::string& text) const {
  return WriteWhole(File(name), text, 0600, WriteMode::kReplace);
}

Status Directory::Rename(const std::string& from, const std::string& to) const {
  if (std::rename(File(from).c_str(), File(to).c_str()) == 0 && fsync(lock_.get()) == 0)
    return Ok();
  return UnusableDirectory(path_, std::strerror(errno));
}

}  // namespace assent::ctl::dev
