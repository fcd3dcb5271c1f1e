#include "tests/bench/network/wire_agent.h"

#include <algorithm>
#include <map>
#include <utility>

namespace assent::bench {

WireAgent::WireAgent(const std::vector<std::string>& coordinators, uint32_t groups,
                     std::shared_ptr<rpc::RenewedChannelCredentials> credentials)
    : groups_(groups) {
  for (size_t node = 0; node < coordinators.size(); ++node) {
    for (uint32_t group = 0; group < groups; ++group) {
      auto link = std::make_unique<agent::Link>(
          coordinators[node], agent::LinkSecurity{.credentials = credentials}, inbox_);
      seats_.push_back({.link = std::move(link), .group = group, .node = node});
    }
  }
  thread_ = std::thread([this] { Run(); });
  for (const Seat& seat : seats_) {
    link::AgentHello hello{.agent_id = "wire-agent", .incarnation = 1, .group = seat.group};
    hello.resources.push_back(
        {.name = kResource, .kind = "postgresql", .identity = "none", .server = ""});
    seat.link->SetHello(hello);
  }
}

WireAgent::~WireAgent() {
  for (const Seat& seat : seats_) seat.link->Stop();
  inbox_.Close();
  thread_.join();
}

bool WireAgent::AllWelcomed() const {
  return std::all_of(seats_.begin(), seats_.end(), [](const Seat& seat) { return seat.welcomed; });
}

bool WireAgent::WaitWelcomed(std::chrono::milliseconds most) {
  const auto until = std::chrono::steady_clock::now() + most;
  MutexLock lock(mutex_);
  while (!AllWelcomed() && changed_.WaitUntil(mutex_, until)) {
  }
  return AllWelcomed();
}

std::vector<std::optional<size_t>> WireAgent::Leaders() {
  MutexLock lock(mutex_);
  std::vector<std::optional<size_t>> leaders(groups_);
  for (uint32_t group = 0; group < groups_; ++group) {
    if (const Seat* seat = LeaderOf(group)) leaders[group] = seat->node;
  }
  return leaders;
}

WireAgent::Seat* WireAgent::LeaderOf(uint32_t group) {
  Seat* latest = nullptr;
  for (Seat& seat : seats_) {
    if (seat.group != group || !seat.leads) continue;
    if (latest == nullptr || seat.term > latest->term) latest = &seat;
  }
  return latest;
}

void WireAgent::Note(const agent::CoordinatorLink* from, const link::LeadershipNews& news) {
  MutexLock lock(mutex_);
  for (Seat& seat : seats_) {
    if (seat.link.get() != from) continue;
    seat.welcomed = true;
    seat.leads = news.leader;
    seat.term = news.term;
  }
  changed_.NotifyAll();
}

void WireAgent::Ask(uint64_t request, const Gtrid& gtrid, link::AgentInput* said) {
  said->registers.push_back({.request = request, .gtrid = gtrid, .resource = kResource});
}

Status WireAgent::Register(const std::string& gtrid_text) {
  const Result<Gtrid> gtrid = ParseGtrid(gtrid_text);
  if (!gtrid.ok()) return gtrid.status();
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  const auto waiter = std::make_shared<Waiter>();
  link::AgentInput said;
  const Seat* leader = nullptr;
  {
    MutexLock lock(mutex_);
    leader = LeaderOf(gtrid->group);
    if (leader == nullptr) return Unavailable("the group has no leader");
    Ask(next_request_, *gtrid, &said);
    waiting_.emplace(next_request_++, waiter);
  }
  leader->link->Send(std::move(said));  // Outside the lock, which the response handler needs.
  MutexLock lock(mutex_);
  while (!waiter->status) {
    if (!waiter->answered.WaitUntil(mutex_, until)) {
      return DeadlineExceeded("a registration timed out");
    }
  }
  return *waiter->status;
}

Result<WireAgent::Echo> WireAgent::EchoRegistrations(const std::vector<std::string>& gtrids,
                                                     std::chrono::milliseconds length) {
  std::map<agent::Link*, link::AgentInput> said;
  MutexLock lock(mutex_);
  echo_ = {};
  echo_failed_ = Ok();
  const MonotonicTime now = std::chrono::steady_clock::now();
  loops_end_ = now + length;
  for (const std::string& text : gtrids) {
    const Result<Gtrid> gtrid = ParseGtrid(text);
    if (!gtrid.ok()) return gtrid.status();
    const Seat* leader = LeaderOf(gtrid->group);
    if (leader == nullptr) return Unavailable("a group has no leader");
    Ask(next_request_, *gtrid, &said[leader->link.get()]);
    loops_.emplace(next_request_++, Loop{*gtrid, now});
  }
  for (auto& [link, asked] : said) link->Send(std::move(asked));
  while (!loops_.empty()) {
    if (!changed_.WaitUntil(mutex_, loops_end_ + std::chrono::seconds(10))) {
      return DeadlineExceeded("a registration timed out");
    }
  }
  if (!echo_failed_.ok()) return echo_failed_;
  return std::exchange(echo_, {});
}

void WireAgent::Run() {
  inbox_.Run(
      [this](std::vector<agent::Event> events) {
        std::map<agent::CoordinatorLink*, link::AgentInput> replies;
        for (agent::Event& event : events) {
          if (const auto* said = std::get_if<agent::LinkMessage>(&event)) {
            if (said->said.leadership.has_value()) Note(said->from, *said->said.leadership);
            Hear(said->said, &replies[said->from]);
          } else if (const auto* welcomed = std::get_if<agent::LinkWelcomed>(&event)) {
            Note(welcomed->from, welcomed->welcome.leadership);
          } else if (const auto* down = std::get_if<agent::LinkDown>(&event)) {
            Note(down->from, {});
          }
        }
        for (auto& [link, reply] : replies) {
          if (!reply.empty()) link->Send(std::move(reply));
        }
        return std::chrono::steady_clock::now() + std::chrono::hours(1);
      },
      [] {});
}

void WireAgent::Hear(const link::AgentOutput& said, link::AgentInput* reply) {
  votes_ += said.prepares.size();
  for (const link::PrepareOrder& order : said.prepares) {
    reply->votes.push_back(
        {.gid = order.gid, .vote = link::Vote::kYes, .evidence = "xid=1 tli=1", .failure = {}});
  }
  for (const link::FinishOrder& order : said.finishes) {
    reply->finished.push_back(
        {.gid = order.gid,
         .state = order.commit ? link::BranchState::kCommitted : link::BranchState::kRolledBack,
         .detail = ""});
  }
  if (said.registered.empty()) return;
  std::vector<std::shared_ptr<Waiter>> answered;
  {
    MutexLock lock(mutex_);
    for (const link::RegisterAnswer& answer : said.registered) {
      if (auto waiter = Hear(answer, reply)) answered.push_back(std::move(waiter));
    }
  }
  // Notify outside the lock, so that the waiters do not block on it.
  for (const auto& waiter : answered) waiter->answered.NotifyOne();
}

std::shared_ptr<WireAgent::Waiter> WireAgent::Hear(const link::RegisterAnswer& answer,
                                                   link::AgentInput* reply) {
  Status status = answer.gid.has_value() ? Ok() : answer.refusal.status;
  auto it = loops_.find(answer.request);
  if (it == loops_.end()) {
    auto waiting = waiting_.extract(answer.request);
    if (waiting.empty()) return nullptr;
    waiting.mapped()->status = std::move(status);
    return std::move(waiting.mapped());
  }
  const MonotonicTime now = std::chrono::steady_clock::now();
  ++echo_.answers;
  echo_.latency.Add(now - it->second.sent);
  if (!status.ok()) echo_failed_ = std::move(status);
  if (now < loops_end_ && echo_failed_.ok()) {
    it->second.sent = now;
    Ask(it->first, it->second.gtrid, reply);
    return nullptr;
  }
  loops_.erase(it);
  if (loops_.empty()) changed_.NotifyAll();
  return nullptr;
}

}  // namespace assent::bench
