// LeakSanitizer 19 does not scan the stack of a thread that has the ID of an exited thread, and
// reports the memory of that thread as leaked. IDs repeat within minutes if pid_max is 32768.
// This file, which every test links, registers the stacks of the remaining threads as roots.
#include <dlfcn.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <ios>
#include <iterator>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

namespace {

// Empty if the thread is running or has exited. See proc_pid_syscall(5).
std::optional<uintptr_t> StackPointer(const std::filesystem::path& task) {
  std::ifstream file(task / "syscall");
  const std::vector<std::string> fields(std::istream_iterator<std::string>(file), {});
  if (fields.size() < 3) return std::nullopt;
  return std::stoull(fields[fields.size() - 2], nullptr, 16);
}

size_t BytesToEndOfMapping(uintptr_t address) {
  std::ifstream maps("/proc/self/maps");
  for (std::string line; std::getline(maps, line);) {
    uintptr_t begin = 0;
    uintptr_t end = 0;
    char dash = 0;
    std::istringstream(line) >> std::hex >> begin >> dash >> end;
    if (begin <= address && address < end) return end - address;
  }
  return 0;
}

class ThreadStacksAsRoots : public testing::Environment {
  void TearDown() override {
    const auto register_root = reinterpret_cast<void (*)(uintptr_t, size_t)>(
        dlsym(RTLD_DEFAULT, "__lsan_register_root_region"));
    if (register_root == nullptr) return;
    for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
      // The main thread is always scanned, and its current frames end before the check.
      if (task.path().filename() == std::to_string(getpid())) continue;
      const std::optional<uintptr_t> top = StackPointer(task.path());
      if (!top.has_value()) continue;
      if (const size_t size = BytesToEndOfMapping(*top); size > 0) register_root(*top, size);
    }
  }
};

[[maybe_unused]] auto* const kThreadStacksAsRoots =
    testing::AddGlobalTestEnvironment(new ThreadStacksAsRoots);

}  // namespace
