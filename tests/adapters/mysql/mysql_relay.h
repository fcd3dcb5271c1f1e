// Stands between a client and a server of the MySQL family and may change statements on their way:
// as proxies do, or so that the server answers as another version of it would. Its port may lead to
// another server later, as a virtual address does.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "base/mutex.h"

namespace assent::adapters {

class MysqlRelay {
 public:
  // Called with each statement of the text protocol, from any thread; answers what the server gets.
  using Change = std::function<std::string(const std::string&)>;

  // To that port of 127.0.0.1, without TLS.
  explicit MysqlRelay(uint16_t server_port, Change change = nullptr);
  ~MysqlRelay();  // Cuts what is connected.
  MysqlRelay(const MysqlRelay&) = delete;
  MysqlRelay& operator=(const MysqlRelay&) = delete;

  uint16_t port() const { return port_; }
  // Whoever connects from now on.
  void LeadTo(uint16_t server_port) { server_port_ = server_port; }

 private:
  void Accept() EXCLUDES(mutex_);
  void Carry(int client, int server) const;

  std::atomic<uint16_t> server_port_;
  const Change change_;
  int listener_ = -1;
  uint16_t port_ = 0;
  Mutex mutex_;
  std::vector<int> sockets_ GUARDED_BY(mutex_);
  std::vector<std::thread> carriers_;  // Of the accepting thread until it has ended.
  std::thread acceptor_;
};

}  // namespace assent::adapters
