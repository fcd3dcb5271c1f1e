#include "tests/bench/workers/bare_log.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <span>
#include <system_error>
#include <utility>

namespace assent::bench {
namespace {

constexpr size_t kRecordBytes = 128;
// Prewritten and reused as a ring, so that forcing a record changes no file metadata.
constexpr off_t kFileBytes = 4 << 20;
// Only between nodes is there more than one byte to read.
using Bytes = std::array<BareLog::Ask, 256>;

Status LogFailed(const std::string& what) {
  return Unavailable("baseline log: " + what + ": " + std::generic_category().message(errno));
}

}  // namespace

Result<std::unique_ptr<BareLog>> BareLog::Open(const std::string& file) {
  auto port = BarePort::Open();
  if (!port.ok()) return port.status();
  auto log = std::make_unique<BareLog>(*std::move(port));
  if (file.empty()) return log;
  log->file_ = net::Fd(::open(file.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  // Page by page: the kernel may cache a larger write as one unit, and flush all of it each time.
  const std::string page(4096, '\0');
  for (off_t at = 0; at < kFileBytes; at += std::ssize(page)) {
    if (::write(log->file_.get(), page.data(), page.size()) != std::ssize(page))
      return LogFailed(file);
  }
  if (::fsync(log->file_.get()) != 0) return LogFailed(file);
  return log;
}

Result<BareLog::Peer> BareLog::StartPeer(const std::string& file) {
  auto log = Open(file);
  if (!log.ok()) return log.status();
  (*log)->Launch();
  auto connection = (*log)->Connect();
  if (!connection.ok()) return connection.status();
  return Peer{.log = *std::move(log), .connection = *std::move(connection)};
}

Result<std::unique_ptr<BareLog>> BareLog::Start(const std::string& file, int nodes) {
  auto log = Open(file);
  if (!log.ok()) return log;
  for (int node = 1; node < nodes; ++node) {
    auto follower = StartPeer(file + "." + std::to_string(node));
    if (!follower.ok()) return follower.status();
    (*log)->followers_.push_back(*std::move(follower));
  }
  auto agent = StartPeer("");
  if (!agent.ok()) return agent.status();
  (*log)->agent_ = *std::move(agent);
  (*log)->Launch();
  return log;
}

void BareLog::Launch() {
  thread_ = std::thread([this] {
    Serve();
    port_.Shut();  // After a failure, no client may be left waiting for a response.
  });
}

BareLog::~BareLog() {
  if (!thread_.joinable()) return;
  port_.Shut();
  thread_.join();
}

Status BareLog::Call(const net::Fd& connection, Ask ask) {
  char answer = 0;
  if (SendByte(connection, static_cast<char>(ask)) && ReceiveByte(connection, &answer)) return Ok();
  return Unavailable("the baseline log is not responding");
}

int BareLog::Holding(uint64_t records) const {
  int nodes = forced_ >= records ? 1 : 0;
  for (const Peer& follower : followers_) nodes += follower.log->forced_ >= records ? 1 : 0;
  return nodes;
}

bool BareLog::Force(size_t records) {
  const std::string bytes(records * kRecordBytes, 'x');
  if (written_ + std::ssize(bytes) > kFileBytes) written_ = 0;
  const ssize_t written = ::pwrite(file_.get(), bytes.data(), bytes.size(), written_);
  written_ += std::ssize(bytes);
  if (written != std::ssize(bytes) || ::fdatasync(file_.get()) != 0) return false;
  forced_ += records;
  return true;
}

bool BareLog::AwaitMajority() {
  const auto has_all = [](const Peer& follower) { return follower.unanswered == 0; };
  std::vector<pollfd> polled;
  for (const Peer& follower : followers_) polled.push_back({follower.connection.get(), POLLIN, 0});
  while (std::ranges::count_if(followers_, has_all) < (std::ssize(followers_) + 1) / 2) {
    if (::poll(polled.data(), polled.size(), -1) < 0) continue;
    for (size_t i = 0; i < polled.size(); ++i) {
      if (polled[i].revents == 0) continue;
      Bytes answers;
      const ssize_t count = ::recv(polled[i].fd, answers.data(), answers.size(), 0);
      if (count <= 0) return false;
      followers_[i].unanswered -= static_cast<size_t>(count);
    }
  }
  return true;
}

bool BareLog::Read(const net::Fd& connection, Batch* batch) {
  Bytes asks;
  const ssize_t count = ::recv(connection.get(), asks.data(), asks.size(), 0);
  if (count <= 0) return false;
  for (const Ask ask : std::span(asks.data(), static_cast<size_t>(count))) {
    if (ask == Ask::kEcho) return SendByte(connection, 0);
    batch->waiting.push_back(&connection);
    batch->commits = batch->commits || ask == Ask::kCommit;
  }
  return true;
}

bool BareLog::Answer(const Batch& batch) {
  if (batch.commits && !Call(agent_.connection, Ask::kEcho).ok()) return false;
  for (Peer& follower : followers_) {
    if (!SendByte(follower.connection, static_cast<char>(Ask::kRecord))) return false;
    ++follower.unanswered;
  }
  if (!Force(batch.waiting.size()) || !AwaitMajority()) return false;
  if (batch.commits && !Call(agent_.connection, Ask::kEcho).ok()) return false;
  for (const net::Fd* connection : batch.waiting) SendByte(*connection, 0);
  return true;
}

void BareLog::Serve() {
  std::vector<net::Fd> connections;
  std::vector<pollfd> polled;
  while (true) {
    polled.clear();
    for (const net::Fd& one : connections) polled.push_back({one.get(), POLLIN, 0});
    polled.push_back({port_.fd(), POLLIN, 0});
    if (::poll(polled.data(), polled.size(), -1) < 0) continue;
    Batch batch;
    for (size_t i = 0; i < connections.size(); ++i) {
      if (polled[i].revents != 0 && !Read(connections[i], &batch)) connections[i].Reset();
    }
    if (!batch.waiting.empty() && !Answer(batch)) return;
    std::erase_if(connections, [](const net::Fd& one) { return !one.valid(); });
    if (polled.back().revents == 0) continue;
    connections.push_back(port_.Accept());
    if (!connections.back().valid()) return;  // The destructor has shut the port.
  }
}

}  // namespace assent::bench
