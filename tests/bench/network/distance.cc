#include "tests/bench/network/distance.h"

#include <arpa/inet.h>
#include <linux/capability.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cmath>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <string>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "tests/bench/measurement/median.h"
#include "tests/bench/network/relay.h"
#include "tests/support/process/process.h"
#include "tests/support/process/temp_dir.h"

namespace assent::bench {
namespace {

constexpr std::chrono::seconds kRelayPatience{10};

Status Failed(const std::string& what) {
  return Unavailable("cannot " + what + ": " + std::strerror(errno));
}

// An unprivileged process can create a network namespace inside its own user namespace. It keeps
// its user id there, and makes CAP_NET_ADMIN ambient so that ip and nft inherit it.
Status BecomeOwnMaster() {
  const std::string user = std::to_string(geteuid());
  const std::string group = std::to_string(getegid());
  if (unshare(CLONE_NEWUSER) != 0) return Failed("create a user namespace");
  for (const auto& [file, text] :
       {std::pair("uid_map", user + " " + user + " 1"), std::pair("setgroups", std::string("deny")),
        std::pair("gid_map", group + " " + group + " 1")}) {
    Status written = test_support::WriteFile(std::string("/proc/self/") + file, text);
    if (!written.ok()) return written;
  }
  __user_cap_header_struct header{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> rights{};
  if (syscall(SYS_capget, &header, rights.data()) != 0) return Failed("read capabilities");
  rights[0].inheritable |= 1U << CAP_NET_ADMIN;
  if (syscall(SYS_capset, &header, rights.data()) != 0 ||
      prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_NET_ADMIN, 0, 0) != 0) {
    return Failed("make CAP_NET_ADMIN ambient");
  }
  return Ok();
}

Result<std::string> Run(const test_support::Argv& argv) {
  const test_support::TempDir dir;
  auto ran = test_support::Run(argv, {}, {}, dir.File("out"), kRelayPatience);
  if (!ran.ok()) {
    return Unavailable(ran.status().message() + " (tests/install-packages network installs it)");
  }
  if (!ran->status.ok()) return Unavailable(argv[0] + ": " + ran->output);
  return ran->output;
}

// The harness starts programs from its own thread, which stays in its original network namespace.
// Firewall rules meant for the private namespace would then apply to the host.
Status CheckProgramsStartHere() {
  std::error_code error;
  const std::string here =
      std::filesystem::read_symlink("/proc/thread-self/ns/net", error).string();
  auto there = Run({"readlink", "/proc/self/ns/net"});
  if (!there.ok()) return there.status();
  if (!here.empty() && *there == here + "\n") return Ok();
  return FailedPrecondition("programs were started before the network delay was set up");
}

// A loopback port chosen by the kernel.
struct Listener {
  int socket = -1;
  sockaddr_in address{};
};
Result<Listener> Listen() {
  Listener made;
  made.socket = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  made.address.sin_family = AF_INET;
  made.address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* address = reinterpret_cast<sockaddr*>(&made.address);
  socklen_t size = sizeof made.address;
  if (made.socket < 0 || bind(made.socket, address, size) != 0 ||
      listen(made.socket, SOMAXCONN) != 0 || getsockname(made.socket, address, &size) != 0) {
    return Failed("listen on loopback");
  }
  return made;
}

}  // namespace

Result<std::unique_ptr<Distance>> Distance::Put(std::chrono::nanoseconds delay) {
  if (geteuid() != 0) {
    if (Status master = BecomeOwnMaster(); !master.ok()) return master;
  }
  if (unshare(CLONE_NEWNET) != 0) return Failed("create a network namespace");
  if (Status here = CheckProgramsStartHere(); !here.ok()) return here;
  if (auto up = Run({"ip", "link", "set", "lo", "up"}); !up.ok()) return up.status();
  auto listener = Listen();
  if (!listener.ok()) return listener.status();

  const pid_t relay = fork();
  if (relay < 0) return Failed("fork");
  if (relay == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    RunRelay(listener->socket, delay);
  }
  close(listener->socket);
  std::unique_ptr<Distance> made(new Distance(relay));
  auto turned = Run({"nft",
                     "add table ip far; "
                     "add chain ip far out { type nat hook output priority -100; }; "
                     "add rule ip far out ip protocol tcp meta mark != " +
                         std::to_string(kRelayMark) +
                         " redirect to :" + std::to_string(ntohs(listener->address.sin_port))});
  if (!turned.ok()) return turned.status();
  prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0);
  return made;
}

Distance::~Distance() {
  kill(relay_, SIGKILL);
  waitpid(relay_, nullptr, 0);
}

std::optional<std::chrono::microseconds> ParseDelay(const std::string& ms) {
  char* end = nullptr;
  const double value = std::strtod(ms.c_str(), &end);
  if (ms.empty() || *end != '\0' || !(value >= 0 && value <= 1000)) return std::nullopt;
  return std::chrono::microseconds(std::lround(value * 1000));
}

Result<std::chrono::microseconds> MeasureRoundTrip() {
  auto listener = Listen();
  if (!listener.ok()) return listener.status();
  std::thread answers([socket = listener->socket] {
    const int peer = accept(socket, nullptr, nullptr);
    const int yes = 1;
    setsockopt(peer, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    for (char byte; recv(peer, &byte, 1, 0) == 1;) send(peer, &byte, 1, MSG_NOSIGNAL);
    close(peer);
  });
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  bool well = connect(socket, reinterpret_cast<const sockaddr*>(&listener->address),
                      sizeof listener->address) == 0;
  std::vector<std::chrono::microseconds> times;
  char byte = 'x';
  while (well && times.size() < 50) {
    const auto begin = std::chrono::steady_clock::now();
    well = send(socket, &byte, 1, MSG_NOSIGNAL) == 1 && recv(socket, &byte, 1, 0) == 1;
    times.push_back(std::chrono::duration_cast<std::chrono::microseconds>(
        std::chrono::steady_clock::now() - begin));
  }
  const int error = errno;
  shutdown(listener->socket, SHUT_RDWR);  // Wakes the thread if no client has connected.
  close(socket);
  answers.join();
  close(listener->socket);
  if (well) return Median(std::move(times));
  errno = error;
  return Failed("connect to a loopback port");
}

}  // namespace assent::bench
