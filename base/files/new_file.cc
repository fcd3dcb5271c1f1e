#include "base/files/new_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>

#include "base/socket/fd.h"

namespace assent {
namespace {

Status Failed(const std::string& path) {
  return FailedPrecondition(
      path + ": cannot be written: " + strerror(errno) +
      "; the directory must exist, be writable by this user and have free space");
}

bool WriteAll(int fd, const std::string& text) {
  for (size_t done = 0; done < text.size();) {
    const ssize_t wrote = write(fd, text.data() + done, text.size() - done);
    if (wrote < 0 && errno == EINTR) continue;
    if (wrote < 0) return false;
    done += static_cast<size_t>(wrote);
  }
  return true;
}

Status SyncDirectory(const std::string& path) {
  std::filesystem::path directory = std::filesystem::path(path).parent_path();
  if (directory.empty()) directory = ".";
  const net::Fd opened(open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return opened.get() >= 0 && fsync(opened.get()) == 0 ? Ok() : Failed(path);
}

}  // namespace

Status WriteWhole(const std::string& path, const std::string& text, mode_t mode, WriteMode how) {
  std::string temporary = path + ".XXXXXX";
  const net::Fd file(mkostemp(temporary.data(), O_CLOEXEC));  // Mode 0600: never open to others.
  if (file.get() < 0) return Failed(path);
  Status status;
  if (!WriteAll(file.get(), text) || fchmod(file.get(), mode) != 0 || fsync(file.get()) != 0) {
    status = Failed(path);
  } else if (how == WriteMode::kReplace) {
    if (rename(temporary.c_str(), path.c_str()) == 0) return SyncDirectory(path);
    status = Failed(path);
  } else if (link(temporary.c_str(), path.c_str()) != 0) {
    // Unlike rename, it replaces nothing.
    status = errno == EEXIST ? AlreadyExists(path + " exists") : Failed(path);
  }
  unlink(temporary.c_str());
  return status.ok() ? SyncDirectory(path) : status;
}

}  // namespace assent
