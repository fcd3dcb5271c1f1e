// Vote: waits for the database lookup of an app-held branch (docs/internals/protocols.md 5).
#pragma once

#include "participant-agent/server/driver/branch_table.h"

namespace assent::agent {

class VoteCalls {
 public:
  VoteCalls(const Options& options, DedupLog& log, Resources& resources, BranchTable& branches)
      : options_(options), log_(log), resources_(resources), branches_(branches) {}

  void On(VoteCalled& event);
  void On(LooksDone& event);
  void Complete(const Gid& gid, const Answer<Verdict>& answer);
  void Erase(const Gid& gid) { waiting_.erase(gid); }
  void FailAll(const CallError& error);

 private:
  const Options& options_;
  DedupLog& log_;
  Resources& resources_;
  BranchTable& branches_;
  std::unordered_map<Gid, std::vector<Reply<Verdict>>> waiting_;
};

}  // namespace assent::agent
