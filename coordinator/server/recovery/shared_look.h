// Shares one database inspection among concurrent callers, because inspections are slow and an
// agent runs only a few at a time.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "coordinator/server/recovery/inspections.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class SharedLook {
 public:
  // The findings may cover more than was requested.
  using Done = std::function<void(const Inspections::Findings&)>;

  // `all`: every database, with its whole list; otherwise those of the branches.
  SharedLook(Inspections& inspections, bool all) : inspections_(inspections), all_(all) {}

  // `done` runs once, after an inspection that started after this call.
  void Add(std::vector<link::InspectedBranch> branches, Done done) {
    waiting_.push_back({std::move(branches), std::move(done)});
    if (!looking_) Look();
  }

 private:
  struct Question {
    std::vector<link::InspectedBranch> branches;
    Done done;
  };

  void Look() {
    if (waiting_.empty()) return;
    looking_ = true;
    auto questions = std::make_shared<std::vector<Question>>(std::exchange(waiting_, {}));
    std::map<Gid, link::InspectedBranch> once;
    for (const Question& question : *questions) {
      for (const link::InspectedBranch& one : question.branches) once.emplace(one.gid, one);
    }
    std::vector<link::InspectedBranch> branches;
    for (auto& [gid, one] : once) branches.push_back(std::move(one));
    auto found = [this, questions](const Inspections::Findings& findings) {
      looking_ = false;
      for (const Question& question : *questions) question.done(findings);
      if (!looking_) Look();
    };
    if (all_) {
      inspections_.AskAll(branches, std::move(found));
    } else {
      inspections_.Ask(branches, std::move(found));
    }
  }

  Inspections& inspections_;
  const bool all_;
  std::vector<Question> waiting_;
  bool looking_ = false;
};

}  // namespace assent::coordinator
