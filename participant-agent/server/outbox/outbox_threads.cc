#include "participant-agent/server/outbox/outbox_threads.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/visible.h"
#include "participant-agent/server/outbox/commands.h"

namespace assent::agent {
namespace {

constexpr size_t kOutboxTasksMax = 16;
constexpr Duration kTendInterval = std::chrono::seconds(1);
constexpr Duration kSchemaSearchInterval = std::chrono::seconds(2);
constexpr Duration kReplyTime = std::chrono::milliseconds(200);
// Brief problems, as during a failover or an installation, are not reported.
constexpr Duration kProblemDelay = std::chrono::seconds(3);

MonotonicTime SteadyNow() { return std::chrono::steady_clock::now(); }

// Clients would repeat an UNAVAILABLE call at another coordinator.
Status ForOperator(const Status& status) {
  return {status.code() == Code::kUnavailable ? Code::kFailedPrecondition : status.code(),
          Visible(status.message())};
}

}  // namespace

OutboxThreads::OutboxThreads(const Options& options, const outbox::Database& database,
                             std::vector<outbox::Delivery::Route> routes,
                             outbox::AcceptedServer& accepted, outbox::SentTries* tries,
                             EventInbox& driver, std::function<void()> probe_soon)
    : database_(database),
      accepted_(accepted),
      tries_(tries),
      driver_(driver),
      probe_soon_(std::move(probe_soon)),
      leaders_([this](std::vector<Gtrid> gtrids) {
        driver_.PostAndWake(SealsAsked{{database_.resource, std::move(gtrids)}});
      }),
      sweeper_(database, leaders_,
               [this] {
                 for (const auto& delivery : deliveries_) delivery->Wake();
               }),
      store_(database),
      upkeep_(database, store_, leaders_, deliveries_, options.inbox_retention),
      tasks_(kOutboxTasksMax) {
  for (outbox::Delivery::Route& route : routes) {
    deliveries_.push_back(std::make_unique<outbox::Delivery>(database, std::move(route), accepted,
                                                             options.outbox_poll,
                                                             [this] { sweeper_.SweepSoon(); }));
  }
  thread_ = std::thread([this] { Serve(); });
}

// The deliveries and the sweeper call each other, so all threads end before any is destroyed.
OutboxThreads::~OutboxThreads() {
  Stop();
  thread_.join();
  for (const auto& delivery : deliveries_) delivery->Join();
}

void OutboxThreads::Stop() {
  tasks_.Close();
  leaders_.Stop();
  sweeper_.Stop();
  for (const auto& delivery : deliveries_) delivery->Stop();
}

bool OutboxThreads::OwesServices() const {
  return std::ranges::any_of(deliveries_, [](const auto& delivery) {
    return delivery->registration().service && !delivery->metrics().drained;
  });
}

void OutboxThreads::Probed(const adapters::ProbeReport& report) {
  has_inbox_ = report.has_inbox;
  const bool changed = has_outbox_.exchange(report.has_outbox) != report.has_outbox;
  probed_ = true;
  if (changed) tasks_.Wake();
}

void OutboxThreads::Accepted(const std::string& run) { accepted_.Tell(run, SteadyNow()); }

void OutboxThreads::Decided(const Gtrid& gtrid, bool commits) {
  if (tries_ != nullptr) commits ? tries_->Ended(gtrid) : tries_->Aborting(gtrid);
}

void OutboxThreads::Run(CoordinatorLink* from, const link::OutboxCommand& command) {
  if (tasks_.TryPost({from, command})) return;
  driver_.PostAndWake(OutboxCommandDone{
      from, {command.request, ResourceExhausted("the agent is busy with other commands: retry")}});
}

void OutboxThreads::Serve() {
  std::optional<std::string> reported;  // The first report clears that of a replaced outbox.
  MonotonicTime healthy_at = SteadyNow();
  while (!tasks_.closed()) {
    for (const Task& task : tasks_.TakeAll()) Perform(task);
    const std::string problem = Tend();
    if (tasks_.closed()) return;
    if (problem.empty()) healthy_at = SteadyNow();
    if (problem != reported && (problem.empty() || SteadyNow() - healthy_at >= kProblemDelay)) {
      reported = problem;
      driver_.PostAndWake(OutboxChecked{database_.resource, Visible(problem)});
    }
    tasks_.WaitUntil(
        std::min(SteadyNow() + kTendInterval, probe_at_.value_or(MonotonicTime::max())));
  }
}

std::string OutboxThreads::Tend() {
  const MonotonicTime now = SteadyNow();
  if (probe_at_ && now >= *probe_at_) {
    probe_at_.reset();
    probe_soon_();
  }
  const std::string outbox = deliveries_.empty() || !probed_ ? "" : TendOutbox(now);
  const std::string inbox = has_inbox_ ? upkeep_.TendInbox(now) : "";
  if (deliveries_.empty()) store_.Close();
  if (!outbox.empty()) return "outbox: " + outbox;
  return inbox.empty() ? "" : "inbox: " + inbox;
}

std::string OutboxThreads::TendOutbox(MonotonicTime now) {
  if (!has_outbox_) {
    if (!probe_at_) probe_at_ = now + kSchemaSearchInterval;
    for (const auto& delivery : deliveries_) {
      delivery->metrics().up.Set(0);
      delivery->metrics().drained = true;
    }
    return "destinations are configured, but the agent finds no outbox in the database: run "
           "`assentctl resource init " +
           database_.resource + " --outbox`";
  }
  if (!std::exchange(started_, true)) {
    sweeper_.Start();
    for (const auto& delivery : deliveries_) delivery->Start();
  }
  const std::string backlog = upkeep_.TendOutbox(now);
  const std::string seals = sweeper_.problem();
  return seals.empty() ? backlog : seals;
}

void OutboxThreads::Perform(const Task& task) {
  const link::OutboxCommand& command = task.command;
  Result<std::string> reply = command.manage.empty() ? List(command.list) : Manage(command.manage);
  link::OutboxCommandDone done{.request = command.request, .status = ForOperator(reply.status())};
  if (reply.ok()) done.reply = *std::move(reply);
  driver_.PostAndWake(OutboxCommandDone{task.from, std::move(done)});
}

Result<std::string> OutboxThreads::List(const std::string& encoded) {
  v1::ListOutboxRequest request;
  if (!request.ParseFromString(encoded)) return Internal("malformed outbox command");
  if (!has_outbox_) return NoOutbox();
  auto reply = store_.WithRetry([&](outbox::Store& store) { return ListOutbox(store, request); });
  if (!reply.ok()) return reply.status();
  if (!deliveries_.empty()) reply->set_unregistered(Visible(upkeep_.Register()));
  for (v1::OutboxDestination& one : *reply->mutable_destinations()) {
    const outbox::Delivery* delivery = Find(one.name());
    one.set_problem(delivery == nullptr ? "the replying agent's configuration lacks it"
                                        : Visible(delivery->problem()));
  }
  return reply->SerializeAsString();
}

Result<std::string> OutboxThreads::Manage(const std::string& encoded) {
  using Request = v1::ManageOutboxRequest;
  Request request;
  if (!request.ParseFromString(encoded)) return Internal("malformed outbox command");
  const bool inbox = request.action() == Request::INSTALL_INBOX;
  if (inbox || request.action() == Request::INSTALL_OUTBOX) {
    if (Status status = Install(database_, inbox); !status.ok()) return status;
    // A new outbox restarts the links, which would lose the reply.
    probe_at_ = SteadyNow() + kReplyTime;
    return std::string();
  }
  if (!has_outbox_) return NoOutbox();
  if (request.action() == Request::UPGRADE_OUTBOX) {
    const auto current = store_.WithRetry([](outbox::Store& store) { return store.IsCurrent(); });
    if (!current.ok()) return current.status();
    if (Status status = *current ? Ok() : RunSchema(database_, /*inbox=*/false); !status.ok())
      return status;
    upkeep_.RegisterAgain();
    return std::string();
  }
  outbox::Delivery* delivery = Find(request.destination());
  if (request.action() == Request::REMOVE && delivery != nullptr) {
    return FailedPrecondition("destination " + request.destination() +
                              " is in an agent's configuration: remove it there first");
  }
  store_.Close();  // The command is not repeated, so it gets a session that is known to work.
  auto reply = store_.With([&](outbox::Store& store) { return ManageOutbox(store, request); });
  if (!reply.ok()) return reply.status();
  if (delivery != nullptr && request.action() != Request::SHOW) delivery->RetryNow();
  sweeper_.SweepSoon();
  upkeep_.SurveySoon();
  return reply->SerializeAsString();
}

Status OutboxThreads::NoOutbox() const {
  return FailedPrecondition("resource " + database_.resource +
                            " has no outbox: run `assentctl resource init " + database_.resource +
                            " --outbox`");
}

outbox::Delivery* OutboxThreads::Find(const std::string& destination) {
  for (const auto& delivery : deliveries_) {
    if (delivery->registration().name == destination) return delivery.get();
  }
  return nullptr;
}

}  // namespace assent::agent
