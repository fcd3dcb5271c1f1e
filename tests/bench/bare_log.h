// The least that any coordinator in another process has to do for a transaction: read a message,
// force a record to disk, and answer. All who wait share one forced write. It speaks no protocol,
// knows nothing of transactions and could recover none.
#pragma once

#include <netinet/in.h>

#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/status.h"
#include "txlog/transport/sockets.h"

namespace assent::bench {

class BareLog {
 public:
  // Listens on loopback, and writes `file`.
  static Result<std::unique_ptr<BareLog>> Start(const std::string& file);
  BareLog() = default;
  ~BareLog();
  BareLog(const BareLog&) = delete;
  BareLog& operator=(const BareLog&) = delete;

  // A connection for one thread.
  Result<txlog::Fd> Connect() const;
  // Returns when a record is on disk.
  static Status Record(const txlog::Fd& connection);

 private:
  void Serve();
  // False: the disk has failed.
  bool Force(size_t records);

  txlog::Fd file_;
  off_t written_ = 0;
  txlog::Fd listener_;
  sockaddr_in address_{};
  std::thread thread_;
};

}  // namespace assent::bench
