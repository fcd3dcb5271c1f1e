#include "http-api/connection.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <string>
#include <thread>

namespace assent::http_api {
namespace {

using std::chrono::milliseconds;

// Reads until it may not.
ssize_t ReadAll(Connection& connection, size_t* total) {
  char byte = 0;
  ssize_t got = 0;
  while ((got = connection.read(&byte, 1)) > 0) ++*total;
  return got;
}

TEST(ConnectionTest, AClientThatTricklesIsGivenUp) {
  int ends[2];
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
  std::atomic<bool> over{false};
  std::thread client([&] {
    while (!over && send(ends[1], "x", 1, MSG_NOSIGNAL) == 1) {
      std::this_thread::sleep_for(milliseconds(5));
    }
    close(ends[1]);
  });
  size_t total = 0;
  {
    const auto start = std::chrono::steady_clock::now();
    Connection connection(ends[0], nullptr, {.time = milliseconds(200), .bytes = 1'000'000});
    EXPECT_EQ(ReadAll(connection, &total), -1);
    EXPECT_GE(std::chrono::steady_clock::now() - start, milliseconds(200));
    over = true;
  }
  client.join();
}

TEST(ConnectionTest, AClientThatSaysTooMuchIsGivenUp) {
  int ends[2];
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
  const std::string text(20'000, 'x');
  ASSERT_EQ(send(ends[1], text.data(), text.size(), 0), static_cast<ssize_t>(text.size()));
  shutdown(ends[1], SHUT_WR);
  size_t total = 0;
  {
    Connection connection(ends[0], nullptr, {.bytes = 10'000});
    EXPECT_EQ(ReadAll(connection, &total), -1);
  }
  close(ends[1]);
  EXPECT_LE(total, 10'000u);
}

}  // namespace
}  // namespace assent::http_api
