// A real coordinator, and calls about one lock.
#pragma once

#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "assent/v1/lock_service.grpc.pb.h"
#include "tests/support/cluster/assent_processes.h"

namespace assent::test_support {

class LockFixture : public testing::Test {
 protected:
  static constexpr char kLock[] = "job";

  // By default no lease expires during a test.
  virtual std::string LeaseMs() const { return "600000"; }
  void SetUp() override {
    auto node = AssentdProcess::Create(
        dir_, {.settings = {{"lock_lease_ms", LeaseMs()}}, .http_calls = true});
    ASSERT_TRUE(node.ok()) << node.status().ToString();
    node_ = *std::move(node);
    ASSERT_TRUE(node_->Start().ok());
    channel_ = grpc::CreateChannel(node_->endpoint(), grpc::InsecureChannelCredentials());
    locks_ = v1::LockService::NewStub(channel_);
    ASSERT_TRUE(HasWaiters(0));
  }

  static v1::AcquireLockRequest Request(uint64_t client, std::chrono::milliseconds wait = {}) {
    v1::AcquireLockRequest request;
    request.set_name(kLock);
    request.mutable_owner()->set_client(client);
    request.set_wait_ms(static_cast<uint32_t>(wait.count()));
    return request;
  }
  bool Acquire(const v1::AcquireLockRequest& request) {
    grpc::ClientContext context;
    v1::AcquireLockReply reply;
    EXPECT_TRUE(locks_->AcquireLock(&context, request, &reply).ok());
    return reply.token() != 0;
  }
  bool HasWaiters(int count) {
    v1::WatchLockRequest request;
    request.set_name(kLock);
    return WaitUntil([&] {
      grpc::ClientContext context;
      v1::WatchLockReply reply;
      return locks_->WatchLock(&context, request, &reply).ok() &&
             reply.lock().waiters_size() == count;
    });
  }
  Argv LockRun(const Argv& arguments) const {
    Argv argv = {OwnBinDir() + "/assentctl", "--endpoint", node_->endpoint(), "lock", "run", kLock};
    argv.insert(argv.end(), arguments.begin(), arguments.end());
    return argv;
  }

  TempDir dir_;
  std::unique_ptr<AssentdProcess> node_;
  std::shared_ptr<grpc::Channel> channel_;
  std::unique_ptr<v1::LockService::Stub> locks_;
};

}  // namespace assent::test_support
