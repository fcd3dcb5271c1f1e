#include "participant-agent/journal/fsync_worker.h"

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>
#include <vector>

namespace assent::agent {

FsyncWorker::FsyncWorker(std::string path, FileCalls& calls)
    : path_(std::move(path)), calls_(calls), tasks_(SIZE_MAX), thread_([this] { Run(); }) {}

FsyncWorker::~FsyncWorker() {
  tasks_.Close();
  thread_.join();
}

void FsyncWorker::Force(int fd, std::function<void(Status)> done) {
  tasks_.Post({.fd = fd, .done = std::move(done)});
}

void FsyncWorker::Run() {
  while (true) {
    const std::vector<Task> tasks = tasks_.Drain();
    if (tasks.empty()) return;
    for (const Task& task : tasks) {
      Status status;
      if (task.fd < 0 || calls_.Sync(task.fd) != 0) {
        status = FailedPrecondition("can't fsync " + path_ + ": " + std::strerror(errno));
      }
      if (task.fd >= 0) ::close(task.fd);
      task.done(std::move(status));
    }
  }
}

}  // namespace assent::agent
