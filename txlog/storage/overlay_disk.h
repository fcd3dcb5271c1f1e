// Reads real files and keeps every change in memory. Log recovery runs on it unchanged, and sees
// what a start would see, without writing to the directory. Works on a read-only mount.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "txlog/storage/disk.h"

namespace assent::txlog {

// Unlike other disks, not thread-safe. An I/O error while reading is DATA_LOSS.
class OverlayDisk final : public Disk {
 public:
  Status CreateDirectory(const std::string& path) override;
  Result<std::vector<std::string>> List(const std::string& directory) override;
  Result<std::unique_ptr<File>> Open(const std::string& path) override;
  Result<std::unique_ptr<File>> Create(const std::string& path) override;
  Status Rename(const std::string& from, const std::string& to) override;
  Status Remove(const std::string& path) override;
  Status SyncDirectory(const std::string& /*path*/) override { return Ok(); }
  uint64_t CacheLife() override;
  // A shared lock: it excludes a node, but not other readers.
  Result<std::unique_ptr<DirectoryLock>> Lock(const std::string& directory) override;

  // Frees the memory of the files directly in `directory`, and discards their changes.
  void Release(const std::string& directory);

 private:
  std::map<std::string, std::shared_ptr<std::string>> files_;  // By path. Null: removed.
};

}  // namespace assent::txlog
