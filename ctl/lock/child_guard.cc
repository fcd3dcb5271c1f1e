#include "ctl/lock/child_guard.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "ctl/lock/descendants.h"

namespace assent::ctl {
namespace {

// After the command has exited, `tee` may still be flushing, or a daemon detaching.
constexpr std::chrono::milliseconds kJobsSettle{250};
constexpr std::chrono::milliseconds kRescanJobs{50};

[[noreturn]] void ReportAndExit(int channel, const ChildOutcome& outcome) {
  send(channel, &outcome, sizeof outcome, MSG_NOSIGNAL);
  _exit(0);
}

[[noreturn]] void ExecGuarded(const GuardPlan& plan, pid_t guard, int channel) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != guard) _exit(1);
  for (const int number : kForwardedSignals) {
    if (signal(number, SIG_DFL) == SIG_IGN) signal(number, SIG_IGN);
  }
  sigprocmask(SIG_SETMASK, &plan.signal_mask, nullptr);
  execvpe(plan.arguments[0], plan.arguments, plan.environment);
  ReportAndExit(channel, {.start_error = errno});
}

class ChildGuard {
 public:
  // Construct before leaving assentctl's session.
  ChildGuard(const GuardPlan& plan, pid_t command)
      : kill_after_(plan.kill_after), deadlines_(plan.deadlines), command_(command) {}

  ChildOutcome Run(int channel) {
    channel_ = channel;
    sigset_t child_exit;
    sigemptyset(&child_exit);
    sigaddset(&child_exit, SIGCHLD);
    const int exits = signalfd(-1, &child_exit, SFD_NONBLOCK);
    while (true) {
      now_ = std::chrono::steady_clock::now();
      ReadOrders();
      if (now_ >= deadlines_.terminate && !outcome_.expired) {
        outcome_.expired = interrupted_ = true;
        Terminate();
      }
      Reap();
      if (IsOver()) return outcome_;
      if (now_ >= settled_at_ && kill_at_ == kNever) {
        outcome_.left_jobs = !interrupted_;
        Terminate();
      }
      if (now_ >= std::min(kill_at_, deadlines_.kill)) SignalAll(SIGKILL);
      Sleep(exits);
    }
  }

 private:
  static constexpr MonotonicTime kNever = MonotonicTime::max();

  void ReadOrders() {
    while (channel_ >= 0) {
      GuardOrder order;
      const ssize_t size = recv(channel_, &order, sizeof order, MSG_DONTWAIT);
      if (size < 0 && errno == EAGAIN) return;
      if (size <= 0) {  // assentctl has died.
        channel_ = -1;
        interrupted_ = true;
        Terminate();
      } else if (order.signal == 0) {
        deadlines_ = order.deadlines;
      } else {
        interrupted_ = true;
        SignalAll(order.signal, order.from_keyboard ? group_ : -1);
      }
    }
  }

  void Reap() {
    int status = 0;
    for (pid_t pid = 0; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
      if (pid != command_) continue;
      command_ = 0;
      settled_at_ = now_ + kJobsSettle;
      interrupted_ = interrupted_ || WIFSIGNALED(status);
      outcome_.exit_code = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
    }
  }

  // A command that ends by itself may leave daemons: processes in another session.
  bool IsSpared(pid_t pid) const {
    if (interrupted_) return false;
    const pid_t session = getsid(pid);
    return session >= 0 && session != session_;
  }

  bool IsOver() const {
    if (command_ != 0) return false;
    if (!HasChildren()) return true;
    if (interrupted_) return false;
    const auto left = FindDescendants();
    return !left.empty() && std::ranges::all_of(left, [this](pid_t pid) { return IsSpared(pid); });
  }

  void Terminate() {
    // A second SIGTERM would interrupt the cleanup that the first one has started.
    if (!terminated_) SignalAll(SIGTERM);
    SignalAll(SIGCONT);
    kill_at_ = std::min(kill_at_, now_ + kill_after_);
  }

  void SignalAll(int number, pid_t except_group = -1) {
    terminated_ = terminated_ || number == SIGTERM;
    const auto deliver = [&](pid_t pid) {
      if (!IsSpared(pid) && getpgid(pid) != except_group) kill(pid, number);
    };
    const auto all = FindDescendants();
    // The command first, or a script would start its next step.
    if (command_ != 0) deliver(command_);
    for (const pid_t pid : all) {
      if (pid != command_) deliver(pid);
    }
  }

  void Sleep(int exits) const {
    const bool ending = command_ == 0 || kill_at_ != kNever;
    MonotonicTime until = ending || exits < 0 ? now_ + kRescanJobs : deadlines_.terminate;
    if (deadlines_.kill > now_) until = std::min(until, deadlines_.kill);
    const auto time =
        std::chrono::ceil<std::chrono::milliseconds>(until - std::chrono::steady_clock::now());
    pollfd events[] = {{channel_, POLLIN, 0}, {exits, POLLIN, 0}};
    poll(events, 2, std::max(static_cast<int>(time.count()), 1));
    signalfd_siginfo info;
    while (read(exits, &info, sizeof info) > 0) continue;
  }

  const pid_t group_ = getpgrp();
  const pid_t session_ = getsid(0);
  const std::chrono::milliseconds kill_after_;
  ChildDeadlines deadlines_;
  pid_t command_;  // 0: it has ended.
  int channel_ = -1;
  MonotonicTime now_{};
  MonotonicTime settled_at_ = kNever;
  MonotonicTime kill_at_ = kNever;
  bool interrupted_ = false;  // By a signal, a deadline or assentctl's death.
  bool terminated_ = false;   // SIGTERM was sent.
  ChildOutcome outcome_;
};

}  // namespace

void RunGuard(const GuardPlan& plan, int channel) {
  prctl(PR_SET_NAME, "lock-guard");  // So that it survives `killall assentctl`.
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  signal(SIGCHLD, SIG_DFL);
  const pid_t self = getpid();
  const pid_t command = fork();
  if (command < 0) ReportAndExit(channel, {.start_error = errno});
  if (command == 0) ExecGuarded(plan, self, channel);
  ChildGuard guard(plan, command);
  setsid();
  // The guard must not keep assentctl's pipes and connections open.
  dup2(channel, STDIN_FILENO);
  closefrom(STDIN_FILENO + 1);
  ReportAndExit(STDIN_FILENO, guard.Run(STDIN_FILENO));
}

}  // namespace assent::ctl
