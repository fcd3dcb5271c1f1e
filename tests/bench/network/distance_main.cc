// assent-distance DELAY_MS COMMAND...: runs the command with a one-way delay on all of its TCP
// connections (tests/bench/network/distance.h), and returns its exit status.
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>

#include "tests/bench/network/distance.h"

int main(int argc, char** argv) {
  using assent::bench::Distance;
  const auto delay = argc > 2 ? assent::bench::ParseDelay(argv[1]) : std::nullopt;
  if (!delay) {
    std::fprintf(stderr, "Usage: assent-distance DELAY_MS COMMAND...  (0 to 1000, such as 0.5)\n");
    return 2;
  }
  const auto distance = Distance::Put(*delay);
  if (!distance.ok()) {
    std::fprintf(stderr, "assent-distance: %s\n", distance.status().message().c_str());
    return 1;
  }
  const pid_t command = fork();
  if (command == 0) {
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    execvp(argv[2], argv + 2);
    std::perror(argv[2]);
    _exit(127);
  }
  int status = 0;
  if (command < 0 || waitpid(command, &status, 0) != command) {
    std::perror("assent-distance");
    return 1;
  }
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}
