#include "ctl/lock/descendants.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <string_view>

namespace assent::ctl {
namespace {

// 0 unless `text` starts with a number.
pid_t LeadingPid(std::string_view text) {
  pid_t pid = 0;
  std::from_chars(text.data(), text.data() + text.size(), pid);
  return pid;
}

// 0: the process is gone.
pid_t ParentPid(int proc, pid_t pid) {
  char path[32];
  std::memcpy(std::to_chars(path, path + 16, pid).ptr, "/stat", sizeof "/stat");
  const int file = openat(proc, path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return 0;
  char buffer[256];
  const std::string_view line(buffer, std::max<ssize_t>(read(file, buffer, sizeof buffer), 0));
  close(file);
  // "PID (NAME) STATE PARENT ...", where NAME may contain anything.
  const size_t name_end = line.rfind(')');
  if (name_end == std::string_view::npos) return 0;
  return LeadingPid(line.substr(std::min(name_end + 4, line.size())));
}

bool IsDescendant(int proc, pid_t pid, std::span<const pid_t> spared) {
  const pid_t self = getpid();
  while (pid > 1 && std::ranges::count(spared, pid) == 0) {
    pid = ParentPid(proc, pid);
    if (pid == self) return true;
  }
  return false;
}

}  // namespace

bool HasChildren() {
  siginfo_t info{};
  return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
}

std::span<const pid_t> FindDescendants(std::span<const pid_t> spared) {
  static std::array<pid_t, 65'536> found;
  char self[16] = {};
  if (!HasChildren() || readlink("/proc/self", self, sizeof self - 1) < 0 ||
      LeadingPid(self) != getpid()) {
    return {};
  }
  const int proc = open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (proc < 0) return {};
  size_t count = 0;
  alignas(dirent64) char entries[8'192];
  for (ssize_t size = 0; (size = getdents64(proc, entries, sizeof entries)) > 0;) {
    for (ssize_t at = 0; at < size && count < found.size();) {
      const auto* entry = reinterpret_cast<const dirent64*>(entries + at);
      at += entry->d_reclen;
      const pid_t pid = LeadingPid(entry->d_name);
      if (IsDescendant(proc, pid, spared)) found[count++] = pid;
    }
  }
  close(proc);
  return {found.data(), count};
}

}  // namespace assent::ctl
