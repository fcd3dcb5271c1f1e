#include "tests/bench/network/distance.h"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>
#include <thread>

namespace assent::bench {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds kDelay{20};

// Connected ends of a TCP connection on loopback.
class Ends {
 public:
  Ends() {
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof at;
    auto* address = reinterpret_cast<sockaddr*>(&at);
    EXPECT_EQ(bind(listener, address, size), 0);
    EXPECT_EQ(getsockname(listener, address, &size), 0);
    EXPECT_EQ(listen(listener, 1), 0);
    near = socket(AF_INET, SOCK_STREAM, 0);
    EXPECT_EQ(connect(near, address, size), 0);
    far = accept(listener, nullptr, nullptr);
    close(listener);
  }
  ~Ends() {
    close(near);
    close(far);
  }
  Ends(const Ends&) = delete;
  Ends& operator=(const Ends&) = delete;

  int near = -1;
  int far = -1;
};

std::string ReadToEnd(int socket) {
  std::string all;
  std::string part(1 << 16, '\0');
  for (ssize_t got = 0; (got = recv(socket, part.data(), part.size(), 0)) > 0;) {
    all.append(part, 0, static_cast<size_t>(got));
  }
  return all;
}

// The process enters a private network namespace once, for all tests.
class DistanceTest : public testing::Test {
 protected:
  static void SetUpTestSuite() { distance_ = new auto(Distance::Put(kDelay)); }
  static void TearDownTestSuite() { delete distance_; }
  void SetUp() override {
    const Status put = distance_->status();
    if (put.code() == Code::kUnavailable) GTEST_SKIP() << put.message();
    ASSERT_TRUE(put.ok()) << put.ToString();
  }

 private:
  static Result<std::unique_ptr<Distance>>* distance_;
};
Result<std::unique_ptr<Distance>>* DistanceTest::distance_ = nullptr;

TEST_F(DistanceTest, AnAnswerTakesTwiceTheDelay) {
  auto round_trip = MeasureRoundTrip();
  ASSERT_TRUE(round_trip.ok()) << round_trip.status().ToString();
  EXPECT_GE(*round_trip, 2 * kDelay);
}

TEST_F(DistanceTest, BulkDataIsPipelinedAndArrivesIntact) {
  const Ends ends;
  std::string sent;
  for (int i = 0; sent.size() < 20'000'000; ++i) sent += std::to_string(i) + ' ';
  const auto begin = steady_clock::now();
  std::thread sends([&] {
    for (size_t at = 0; at < sent.size();) {
      const ssize_t now = send(ends.near, sent.data() + at, sent.size() - at, 0);
      ASSERT_GT(now, 0);
      at += static_cast<size_t>(now);
    }
    shutdown(ends.near, SHUT_WR);
  });
  const std::string got = ReadToEnd(ends.far);
  sends.join();
  EXPECT_GE(steady_clock::now() - begin, kDelay);
  EXPECT_TRUE(got == sent) << got.size() << " of " << sent.size() << " bytes";
}

TEST_F(DistanceTest, SupportsHalfClose) {
  const Ends ends;
  shutdown(ends.near, SHUT_WR);
  EXPECT_EQ(ReadToEnd(ends.far), "");
  EXPECT_EQ(send(ends.far, "still", 5, 0), 5);
  shutdown(ends.far, SHUT_WR);
  EXPECT_EQ(ReadToEnd(ends.near), "still");
}

TEST_F(DistanceTest, AConnectionToAClosedPortFails) {
  const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in nobody{};
  nobody.sin_family = AF_INET;
  nobody.sin_port = htons(1);
  nobody.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  char byte = 0;
  if (connect(socket, reinterpret_cast<const sockaddr*>(&nobody), sizeof nobody) == 0) {
    EXPECT_EQ(recv(socket, &byte, 1, 0), -1);
  }
  close(socket);
}

TEST_F(DistanceTest, IsRefusedOnceProgramsStartInAnotherNetwork) {
  std::thread([] { EXPECT_FALSE(Distance::Put(kDelay).ok()); }).join();
  EXPECT_TRUE(MeasureRoundTrip().ok());
}

}  // namespace
}  // namespace assent::bench
