// The file `committed`: the last entry that the node knew to be committed. Only offline recovery
// reads it. It is never fsynced, because an older mark is still true.
#pragma once

#include <memory>
#include <string>

#include "txlog/decision_log.h"
#include "txlog/storage/disk.h"

namespace assent::txlog {

// One thread at a time.
class CommitMark {
 public:
  struct Position {
    Index index = 0;
    Term term = 0;
  };

  CommitMark(Disk& disk, const std::string& directory);

  // Zero if the file is missing or unreadable.
  Position Read() const;
  // Never lowers the mark. Errors are ignored.
  void Advance(Position position);

 private:
  Disk& disk_;
  const std::string path_;
  std::unique_ptr<File> file_;
  Index index_ = 0;
};

}  // namespace assent::txlog
