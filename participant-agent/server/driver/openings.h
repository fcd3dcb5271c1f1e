// Open and Enlist: admits a new branch, registers it with the leader, and answers retries.
#pragma once

#include "participant-agent/server/driver/branch_table.h"

namespace assent::agent {

// A larger reply is dropped when its branch ends.
inline constexpr size_t kStoredReplyBytesMax = 4096;

class Openings {
 public:
  Openings(const Options& options, const Clock& clock, Timers& timers, Coordinators& coordinators,
           Resources& resources, BranchTable& branches)
      : options_(options),
        clock_(clock),
        timers_(timers),
        coordinators_(coordinators),
        resources_(resources),
        branches_(branches) {}

  void On(OpenAsked& event);
  void On(EnlistAsked& event);
  void On(RoleChecked& event);
  void Registered(const link::RegisterAnswer& registered);
  void RegistrationTimedOut(uint64_t request_id);
  void ResendRegistrations();
  // Gives an Open the branch that the coordinator has opened for its snapshot. nullopt: there is
  // none.
  std::optional<Answer<Gid>> ClaimSnapshot(const OpenAsked& asked);

  // Answers the Open whose first statements have run, and stores the reply for retries.
  void Complete(const LiveBranch& live, WorkDone& done);
  void Refuse(const std::string& key, const CallError& error);
  // Work::digest of the Open.
  uint64_t DigestOf(const LiveBranch& live) const;
  // The stored results of the Open, unless they were dropped.
  std::optional<Worked> Replay(const LiveBranch& live) const;
  void DropLargeReply(const LiveBranch& live);
  void Erase(const std::string& key) { openings_.erase(key); }
  void FailAll(const CallError& error);

 private:
  // One Open or Enlist, from its first call until its branch is erased.
  struct Opening {
    Gtrid gtrid;
    std::string key;
    Resource* resource = nullptr;
    Session* session = nullptr;  // Until the branch takes it over.
    uint64_t request_id = 0;     // Of the registration; 0 if Begin registered the branch.
    MonotonicTime registers_until;
    adapters::StartOptions start;
    Work work;
    uint64_t digest = 0;                           // Of `work`, which moves to the branch.
    std::pair<adapters::Isolation, bool> options;  // The requested isolation and read_only.
    access::Permit opener;
    std::vector<Reply<OpenAnswer>> waiting;
    std::optional<OpenAnswer> answer;
    bool results_dropped = false;  // From `answer`, because they were large.
    std::string claimed_by;        // Of a snapshot: the open_id of its reader.
    struct Enlisting {
      AppHeldNews app_held;
      std::optional<Gid> again;
      std::string role;
      bool role_unchecked = false;
      std::vector<Reply<EnlistAnswer>> waiting;
      std::optional<EnlistAnswer> answer;
    };
    std::optional<Enlisting> enlisting;  // Set for an Enlist.
  };

  std::optional<CallError> WhyNotOpened(const Gid& gid, Resource& resource) const;
  Opening& Add(const std::string& key, const Gtrid& gtrid, Resource& resource);
  void Register(Opening& opening);
  void SendRegister(const Opening& opening);
  void StopRegistering(const Opening& opening);
  void BeginWork(const Gid& gid, Opening& opening, Duration remaining);
  void Enlisted(const Gid& gid, Opening& opening, Duration remaining);
  static void FailCalls(const Opening& opening, const CallError& error);

  const Options& options_;
  const Clock& clock_;
  Timers& timers_;
  Coordinators& coordinators_;
  Resources& resources_;
  BranchTable& branches_;
  std::unordered_map<std::string, Opening> openings_;
  std::unordered_map<uint64_t, std::string> registering_;  // Request id to key.
  uint64_t next_request_id_ = 1;
};

}  // namespace assent::agent
