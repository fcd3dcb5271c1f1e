// Applications that commit in one phase (docs/internals/protocols.md 5.6), and observers that ask
// about their transactions. An application may be slow, lose the reply to its COMMIT, or die at any
// step.
#pragma once

#include <deque>

#include "tests/simulation/system/sim_agent.h"

namespace assent::simulation {

class OnePhaseUser {
 public:
  OnePhaseUser(World& world, std::map<uint64_t, std::unique_ptr<SimNode>>& nodes,
               std::vector<std::unique_ptr<SimAgent>>& agents)
      : world_(world), nodes_(nodes), agents_(agents) {}

  // Begins transactions until Stop.
  void Run();
  void Stop() { stopped_ = true; }
  // After all faults have ended: each living application asks once more, and must get an answer.
  void AskAboutAll();
  // Compares every answer with the database.
  void Check();

  size_t committed() const { return committed_; }
  size_t proved() const {
    return proved_;
  }  // Commits that an application learned from the evidence.

 private:
  struct Work {
    Gid gid;
    SimDatabase& database;
    SimDatabase::Session session = 0;
    coordinator::LocalCommit state = coordinator::LocalCommit::kNever;
    std::string evidence{};
    bool second_writer = false;
    bool dead = false;
    bool committed = false;  // In one phase.
    bool awaits_answer = false;
    std::set<coordinator::Outcome> told{};
  };

  void RaiseRecordSets();
  void Start(SimDatabase& database, const coordinator::BeginAnswer& begun);
  // Runs the step after a pause, unless the application dies first.
  void Next(Work& work, void (OnePhaseUser::*step)(Work&));
  void AskPermission(Work& work);
  void CommitLocally(Work& work);
  void Report(Work& work);
  void Prepare(Work& work);
  void AskOutcome(Work& work);
  void Observe(Work& work);
  static coordinator::CommitCall CommitOf(const Work& work);
  // Retries after a refusal or a timeout. `then` runs once, with null if no answer came.
  template <typename T, typename Call>
  void Ask(Work* work, Call call, std::function<void(const T*)> then, int tries = 6);

  World& world_;
  std::map<uint64_t, std::unique_ptr<SimNode>>& nodes_;
  std::vector<std::unique_ptr<SimAgent>>& agents_;
  std::deque<Work> works_;  // Scheduled steps refer to them.
  uint64_t leader_ = 0;
  bool stopped_ = false;
  size_t committed_ = 0;
  size_t proved_ = 0;
};

}  // namespace assent::simulation
