// The calls of one client process over one connection, on any transport. Each is handled like a
// unary call; concurrent calls and their replies are batched into few messages.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "assent/v1/transaction_service.pb.h"
#include "coordinator/server/api/entry_point.h"

namespace assent::coordinator {

// Shared with the calls that are still to be answered.
class Conversation : public Caller, public std::enable_shared_from_this<Conversation> {
 public:
  // ---- One thread at a time

  // The connection acts as an Attend of `client` until Leave. Only the first nonzero id counts.
  void Introduce(uint64_t client);
  // Also cancels the calls that wait for a lock.
  void Leave();
  // Buffers the call for Post, or buffers its refusal.
  void Read(const v1::ClientCall& call);
  // Posts the buffered calls, in one batch per driver.
  void Post();

 protected:
  // `client`: as rpc::ClientOf. `entry` must outlive the connection.
  Conversation(const EntryPoint& entry, std::string client, access::IdentityPtr identity)
      : entry_(entry), client_(std::move(client)), identity_(std::move(identity)) {}
  access::Permit PermitFor(std::string_view action) const {
    return entry_.guard().For(identity_, access::RuleOf(action));
  }

  // ---- Thread-safe

  // Buffers the reply for the next Flush.
  virtual void Gather(const v1::ClientAnswer& answer) = 0;
  virtual void Flush() = 0;

 private:
  struct Batch {
    Driver* driver;
    std::vector<DriverEvent> events;
    std::vector<uint64_t> ids;
  };

  std::string Client() const override { return client_; }
  access::IdentityPtr Authenticated() const override { return identity_; }
  uint64_t WatchCancellation() override;
  // `field` selects the place of the reply in the answer.
  template <typename Request, typename Proto>
  void Read(uint64_t id, const Request& request, Proto* (v1::ClientAnswer::*field)());
  void FlushAfterBatch(Driver& driver);
  void Refuse(uint64_t id, const Refusal& why);

  const EntryPoint& entry_;
  const std::string client_;
  const access::IdentityPtr identity_;
  uint64_t connection_ = 0;   // See ClientConnected. 0 before Introduce.
  uint64_t lock_caller_ = 0;  // As in LockCallerGone; 0: no lock was requested.
  std::vector<Batch> batches_;
  std::atomic<bool> flush_due_ = false;  // A driver will call Flush.
};

}  // namespace assent::coordinator
