// The system calls of the journal, replaceable in tests.
#pragma once

#include <sys/types.h>

#include <cstddef>

namespace assent::agent {

// What is asked of the system, each as its call: -1 and errno. Tests put a disk in its place that
// fills up and fails.
class FileCalls {
 public:
  virtual ~FileCalls() = default;
  virtual ssize_t Write(int fd, const void* bytes, size_t size);
  virtual int Sync(int fd);
  virtual int Truncate(int fd, off_t size);
  // Blocks for `size` bytes from `offset`, beyond the end of the file, whose length stays.
  virtual int Reserve(int fd, off_t offset, off_t size);

  static FileCalls& OfSystem();
};

}  // namespace assent::agent
