#include "txlog/storage/overlay_disk.h"

#include <sys/file.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <set>
#include <system_error>
#include <utility>

#include "txlog/storage/posix_disk.h"

namespace assent::txlog {
namespace {

struct CloseStream {
  void operator()(std::FILE* stream) const { std::fclose(stream); }
};
using ReadStream = std::unique_ptr<std::FILE, CloseStream>;

Status ReadFailure(const std::string& path) {
  const int error = errno;
  const std::string text = "cannot read " + path + ": " + std::generic_category().message(error);
  if (error == ENOENT) return NotFound(text);
  if (error == EIO) return DataLoss(text);
  return Unavailable(text + (error == EACCES ? "; run as the user that owns the directory" : ""));
}

bool IsDirectlyIn(const std::string& directory, const std::string& path) {
  return path.starts_with(directory) && path.rfind('/') == directory.size();
}

class MemoryFile final : public File {
 public:
  explicit MemoryFile(std::shared_ptr<std::string> bytes) : bytes_(std::move(bytes)) {}

  Result<uint64_t> Size() override { return uint64_t{bytes_->size()}; }
  Result<std::string> ReadAll() override { return *bytes_; }
  Result<std::string> ReadAt(uint64_t offset, size_t size) override {
    return bytes_->substr(std::min<uint64_t>(offset, bytes_->size()), size);
  }
  Status WriteAt(uint64_t offset, std::string_view bytes) override {
    if (offset > bytes_->size()) bytes_->resize(offset);
    bytes_->replace(offset, bytes.size(), bytes);
    return Ok();
  }
  Status Allocate(uint64_t size) override {
    return Truncate(std::max<uint64_t>(size, bytes_->size()));
  }
  Status Truncate(uint64_t size) override {
    bytes_->resize(size);
    return Ok();
  }
  Status Sync() override { return Ok(); }

 private:
  const std::shared_ptr<std::string> bytes_;
};

struct ReaderLock final : DirectoryLock {
  ReadStream stream;
};

}  // namespace

Status OverlayDisk::CreateDirectory(const std::string& path) {
  return Unavailable("cannot create " + path + ": the disk is read-only");
}

Result<std::vector<std::string>> OverlayDisk::List(const std::string& directory) {
  auto stored = PosixDisk().List(directory);
  if (!stored.ok()) return stored;
  std::set<std::string> names(stored->begin(), stored->end());
  for (const auto& [path, bytes] : files_) {
    if (!IsDirectlyIn(directory, path)) continue;
    const auto name = names.insert(path.substr(directory.size() + 1)).first;
    if (bytes == nullptr) names.erase(name);
  }
  return std::vector<std::string>(names.begin(), names.end());
}

Result<std::unique_ptr<File>> OverlayDisk::Open(const std::string& path) {
  if (!files_.contains(path)) {
    const ReadStream stream(std::fopen(path.c_str(), "rbe"));
    if (stream == nullptr) return ReadFailure(path);
    auto bytes = std::make_shared<std::string>();
    char buffer[64 << 10];
    while (const size_t count = std::fread(buffer, 1, sizeof buffer, stream.get())) {
      bytes->append(buffer, count);
    }
    if (std::ferror(stream.get()) != 0) return ReadFailure(path);
    files_[path] = std::move(bytes);
  }
  if (files_[path] == nullptr) return NotFound(path + " does not exist");
  return std::unique_ptr<File>(std::make_unique<MemoryFile>(files_[path]));
}

Result<std::unique_ptr<File>> OverlayDisk::Create(const std::string& path) {
  if (Open(path).ok()) return AlreadyExists(path + " exists");
  files_[path] = std::make_shared<std::string>();
  return Open(path);
}

Status OverlayDisk::Rename(const std::string& from, const std::string& to) {
  if (const auto file = Open(from); !file.ok()) return file.status();
  files_[to] = std::exchange(files_[from], nullptr);
  return Ok();
}

Status OverlayDisk::Remove(const std::string& path) {
  files_[path] = nullptr;
  return Ok();
}

uint64_t OverlayDisk::CacheLife() { return PosixDisk().CacheLife(); }

Result<std::unique_ptr<DirectoryLock>> OverlayDisk::Lock(const std::string& directory) {
  const std::string path = directory + "/" + std::string(kLockFile);
  auto lock = std::make_unique<ReaderLock>();
  lock->stream.reset(std::fopen(path.c_str(), "rbe"));
  if (lock->stream == nullptr) {
    // A running node has the file; a copy of its directory may lack it.
    if (errno != ENOENT) return ReadFailure(path);
  } else if (::flock(::fileno(lock->stream.get()), LOCK_SH | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return ReadFailure(path);
    return FailedPrecondition("directory " + directory +
                              " is in use by a running node: stop the node first, or use "
                              "`assentctl backup` if the cluster has a leader");
  }
  return std::unique_ptr<DirectoryLock>(std::move(lock));
}

void OverlayDisk::Release(const std::string& directory) {
  std::erase_if(files_, [&](const auto& file) { return IsDirectlyIn(directory, file.first); });
}

}  // namespace assent::txlog
