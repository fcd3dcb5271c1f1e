// The lease of named locks: renewal and expiry, in manual time.
#include <atomic>
#include <chrono>

#include "client/internal/transport/finished_reports.h"
#include "tests/client/fixture.h"

namespace assent::client {
namespace {

constexpr std::chrono::milliseconds kLockLease = std::chrono::hours(3);

// Grants every lock.
class FakeLockService final : public v1::TransactionService::Service {
 public:
  explicit FakeLockService(ManualClientClock& clock) : clock_(clock) {}

  std::atomic<Duration> grant_delay = Duration::zero();
  std::atomic<bool> renewal_fails = false;
  std::atomic<int> renewals = 0;

  grpc::Status Converse(
      grpc::ServerContext*,
      grpc::ServerReaderWriter<v1::ClientAnswers, v1::ClientCalls>* stream) override {
    for (v1::ClientCalls calls; stream->Read(&calls);) {
      v1::ClientAnswers answers;
      for (const v1::ClientCall& call : calls.calls()) Answer(call, answers.add_answers());
      stream->Write(answers);
    }
    return grpc::Status::OK;
  }

 private:
  void Answer(const v1::ClientCall& call, v1::ClientAnswer* answer) {
    answer->set_id(call.id());
    if (call.has_acquire_lock()) {
      clock_.Advance(grant_delay.exchange({}));
      answer->mutable_acquire_lock()->set_token(++grants_);
      answer->mutable_acquire_lock()->set_lease_ms(kLockLease.count());
    } else if (call.has_renew_lease() && renewal_fails) {
      // INTERNAL is not retried, so no backoff advances the clock.
      answer->mutable_error()->set_code(grpc::StatusCode::INTERNAL);
    } else if (call.has_renew_lease()) {
      answer->mutable_renew_lease()->set_lease_ms(kLockLease.count());
      ++renewals;
    }
  }

  ManualClientClock& clock_;
  std::atomic<uint64_t> grants_ = 0;
};

class LockLeaseTest : public ClientTest {
 protected:
  void ExpectExpiryAfter(milliseconds duration, const NamedLock& lock) {
    service_.renewal_fails = true;
    clock_->Advance(duration - milliseconds(1));
    EXPECT_TRUE(lock.held());
    clock_->Advance(milliseconds(1));
    EXPECT_FALSE(lock.held());
  }

  FakeLockService service_{*clock_};
  FakeServer server_{&service_};
  Client holder_ = Connect({server_.endpoint()});
};

TEST_F(LockLeaseTest, LeaseCountsFromWhenTheRequestWasSent) {
  service_.grant_delay = kLockLease / 4;
  const NamedLock lock = holder_.Lock("a").value();
  EXPECT_EQ(service_.renewals, 0);
  ExpectExpiryAfter(kLockLease * 3 / 4, lock);
}

TEST_F(LockLeaseTest, SlowGrantIsRequestedAgainBeforeLockReturns) {
  service_.grant_delay = kLockLease / 4 + milliseconds(1);
  const NamedLock lock = holder_.Lock("a").value();
  EXPECT_EQ(lock.token(), 2u);
  ExpectExpiryAfter(kLockLease, lock);
}

TEST_F(LockLeaseTest, NewLeaseDoesNotReviveAnExpiredLock) {
  const NamedLock expired = holder_.Lock("a").value();
  ExpectExpiryAfter(kLockLease, expired);
  const NamedLock fresh = holder_.Lock("b").value();
  EXPECT_TRUE(fresh.held());
  EXPECT_FALSE(expired.held());
}

TEST_F(LockLeaseTest, LeaseIsRenewedAfterEachThird) {
  const NamedLock lock = holder_.Lock("a").value();
  for (int third = 1; third <= 4; ++third) {
    clock_->Advance(kLockLease / 3);
    ASSERT_TRUE(test_support::WaitUntil([&] {
      // The background thread may have scheduled its next check after the clock advanced.
      clock_->Advance(internal::FinishedReports::kWaitMax);
      return service_.renewals == third;
    }));
    EXPECT_TRUE(lock.held());
  }
}

}  // namespace
}  // namespace assent::client
