// A waiter that is gone leaves the lock's queue, on every transport.
#include <future>
#include <vector>

#include "assent/v1/transaction_service.grpc.pb.h"
#include "base/direct/calls.h"
#include "base/direct/dial.h"
#include "tests/ctl/lock_fixture.h"

namespace assent::test_support {
namespace {

class LockWaitersTest : public LockFixture {
 protected:
  static v1::ClientCall WaitingCall() {
    v1::ClientCall call;
    call.set_id(1);
    *call.mutable_acquire_lock() = Request(2, std::chrono::hours(1));
    return call;
  }
  void ExpectLeavesWhenKilled(const Argv& argv) {
    ASSERT_TRUE(Acquire(Request(1)));
    auto waiter = Process::Spawn(argv);
    ASSERT_TRUE(waiter.ok()) << waiter.status().ToString();
    ASSERT_TRUE(HasWaiters(1));
    (*waiter)->Kill9();
    EXPECT_TRUE(HasWaiters(0));
  }
};

TEST_F(LockWaitersTest, AKilledGrpcClientLeaves) {
  ExpectLeavesWhenKilled(LockRun({"--wait-ms", "3600000", "--", "true"}));
}

TEST_F(LockWaitersTest, AKilledHttpClientLeaves) {
  ExpectLeavesWhenKilled({"curl", "--silent", "--json",
                          R"({"owner": {"client": "2"}, "wait_ms": 3600000})",
                          "http://" + node_->api_endpoint() + "/v1/locks/job/acquire"});
}

TEST_F(LockWaitersTest, ACancelledStreamLeaves) {
  ASSERT_TRUE(Acquire(Request(1)));
  grpc::ClientContext context;
  const auto stream = v1::TransactionService::NewStub(channel_)->Converse(&context);
  v1::ClientCalls calls;
  *calls.add_calls() = WaitingCall();
  ASSERT_TRUE(stream->Write(calls));
  ASSERT_TRUE(HasWaiters(1));
  context.TryCancel();
  EXPECT_TRUE(HasWaiters(0));
}

TEST_F(LockWaitersTest, AClosedDirectConnectionLeaves) {
  ASSERT_TRUE(Acquire(Request(1)));
  direct::Target target{.endpoint = node_->endpoint()};
  target.request.set_purpose(v1::DIRECT_PURPOSE_TRANSACTIONS);
  const auto connection = direct::Dial().Run(channel_, target);
  ASSERT_TRUE(connection.ok()) << connection.status().ToString();
  const direct::Calls::Call call(std::make_shared<direct::Calls>(*connection),
                                 direct::Kind::kMessage, WaitingCall());
  (*connection)->Flush();
  ASSERT_TRUE(HasWaiters(1));
  (*connection)->Close(grpc::Status::CANCELLED);
  EXPECT_TRUE(HasWaiters(0));
}

TEST_F(LockWaitersTest, SimultaneousSharedRequestsAreAllGranted) {
  std::vector<std::future<bool>> granted;
  for (uint64_t client = 1; client <= 32; ++client) {
    v1::AcquireLockRequest request = Request(client);
    request.set_shared(true);
    granted.push_back(std::async(std::launch::async, [this, request] { return Acquire(request); }));
  }
  for (auto& one : granted) EXPECT_TRUE(one.get());
}

}  // namespace
}  // namespace assent::test_support
