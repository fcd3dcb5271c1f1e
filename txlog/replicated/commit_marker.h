// A listener that advances the commit mark before it passes entries on, so that the mark covers
// every commit that this node has acknowledged to a client.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "txlog/decision_log.h"
#include "txlog/storage/commit_mark.h"
#include "txlog/storage/posix_disk.h"

namespace assent::txlog {

class CommitMarker final : public Listener {
 public:
  CommitMarker(const std::string& directory, Listener& next)
      : mark_(disk_, directory), next_(next) {}

  void OnApplied(std::vector<Applied> entries) override {
    // A sole voter's entries are committed once they are durable.
    if (replicated_) mark_.Advance({entries.back().index, entries.back().term});
    next_.OnApplied(std::move(entries));
  }
  void OnGroup(Group group) override {
    replicated_ = group.members.size() > 1;
    next_.OnGroup(std::move(group));
  }
  void OnSnapshot(Index index, Term term, std::string state) override {
    next_.OnSnapshot(index, term, std::move(state));
  }
  void OnLeadership(Term term, bool leader) override { next_.OnLeadership(term, leader); }
  void OnSnapshotWanted() override { next_.OnSnapshotWanted(); }

 private:
  PosixDisk disk_;
  CommitMark mark_;
  Listener& next_;
  bool replicated_ = false;
};

}  // namespace assent::txlog
