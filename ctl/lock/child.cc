#include "ctl/lock/child.h"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>

#include "ctl/lock/descendants.h"

namespace assent::ctl {
namespace {

std::atomic<int> guard_channel = -1;  // For the signal handler.

void SendOrder(int channel, const GuardOrder& order) {
  send(channel, &order, sizeof order, MSG_NOSIGNAL | MSG_DONTWAIT);
}

void ForwardToGuard(int number, siginfo_t* info, void*) {
  const int saved = errno;
  SendOrder(guard_channel,
            {.signal = number, .from_keyboard = info->si_code == SI_KERNEL && number != SIGHUP});
  errno = saved;
}

void ForwardSignalsTo(int channel) {
  guard_channel = channel;
  struct sigaction forward {};
  forward.sa_sigaction = ForwardToGuard;
  forward.sa_flags = SA_RESTART | SA_SIGINFO;
  for (const int number : kForwardedSignals) {
    struct sigaction before {};
    sigaction(number, nullptr, &before);
    const bool nohup = number == SIGHUP && before.sa_handler == SIG_IGN;
    if (!nohup) sigaction(number, &forward, nullptr);
  }
}

Status CannotStartChild(int error) {
  return Internal(std::string("cannot start the command: ") + std::strerror(error));
}

}  // namespace

Child::~Child() {
  guard_channel = -1;
  if (channel_ >= 0) close(channel_);
  if (guard_ != 0) waitpid(guard_, nullptr, 0);
}

Status Child::Start(const std::vector<std::string>& command, const std::string& name,
                    const std::string& value, const ChildDeadlines& deadlines,
                    std::chrono::milliseconds kill_after) {
  std::vector<char*> arguments;
  for (const std::string& one : command) arguments.push_back(const_cast<char*>(one.c_str()));
  arguments.push_back(nullptr);
  const std::string variable = name + "=" + value;
  std::vector<char*> environment{const_cast<char*>(variable.c_str())};
  for (char** line = environ; *line != nullptr; ++line) {
    if (!std::string_view(*line).starts_with(name + "=")) environment.push_back(*line);
  }
  environment.push_back(nullptr);
  GuardPlan plan{.arguments = arguments.data(),
                 .environment = environment.data(),
                 .deadlines = deadlines,
                 .kill_after = kill_after};

  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
    return CannotStartChild(errno);
  }
  channel_ = ends[0];
  const auto inherited = FindDescendants();
  inherited_.assign(inherited.begin(), inherited.end());
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  ForwardSignalsTo(channel_);
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &plan.signal_mask);
  const pid_t guard = fork();
  if (guard == 0) {
    close(channel_);
    RunGuard(plan, ends[1]);
  }
  const int error = errno;
  pthread_sigmask(SIG_SETMASK, &plan.signal_mask, nullptr);
  close(ends[1]);
  if (guard < 0) return CannotStartChild(error);
  guard_ = guard;
  return Ok();
}

void Child::SetDeadlines(const ChildDeadlines& deadlines) const {
  SendOrder(channel_, {.deadlines = deadlines});
}

std::optional<ChildOutcome> Child::WaitFor(std::chrono::milliseconds time) {
  if (guard_ != 0) {
    pollfd report{.fd = channel_, .events = POLLIN, .revents = 0};
    poll(&report, 1, static_cast<int>(time.count()));
    ChildOutcome outcome;
    ssize_t size = 0;
    do {  // If the guard has left orders unread, ECONNRESET precedes its report.
      size = recv(channel_, &outcome, sizeof outcome, MSG_DONTWAIT);
    } while (size < 0 && errno == ECONNRESET);
    if (size < 0) return std::nullopt;
    waitpid(std::exchange(guard_, 0), nullptr, 0);
    if (size > 0) return outcome;
  }
  if (!KillOrphans()) return ChildOutcome{.exit_code = 128 + SIGKILL};
  poll(nullptr, 0, 20);
  return std::nullopt;
}

bool Child::KillOrphans() const {
  const auto orphans = FindDescendants(inherited_);
  for (const pid_t pid : orphans) {
    kill(pid, SIGKILL);
    waitpid(pid, nullptr, WNOHANG);
  }
  return !orphans.empty();
}

}  // namespace assent::ctl
