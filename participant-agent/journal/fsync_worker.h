// Runs fsync on its own thread, once for each request, in order.
#pragma once

#include <functional>
#include <string>
#include <thread>

#include "base/inbox.h"
#include "base/status.h"
#include "participant-agent/journal/file_calls.h"

namespace assent::agent {

class FsyncWorker {
 public:
  // `path`: for messages. `calls` must outlive it.
  FsyncWorker(std::string path, FileCalls& calls);
  ~FsyncWorker();  // Completes all queued requests first.

  // Fsyncs and then closes `fd`. `done` runs on the worker thread.
  void Force(int fd, std::function<void(Status)> done);

 private:
  struct Task {
    int fd = -1;
    std::function<void(Status)> done;
  };
  void Run();

  const std::string path_;
  FileCalls& calls_;
  Inbox<Task> tasks_;
  std::thread thread_;
};

}  // namespace assent::agent
