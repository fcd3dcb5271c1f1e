// Loaded into a process (LD_PRELOAD), it makes fdatasync as slow as the file says that
// SLOW_DISK names: a number of milliseconds. No file: as fast as ever.
#include <dlfcn.h>

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <thread>

extern "C" int fdatasync(int fd) {
  int milliseconds = 0;
  std::ifstream(std::getenv("SLOW_DISK")) >> milliseconds;
  std::this_thread::sleep_for(std::chrono::milliseconds(milliseconds));
  static const auto real = reinterpret_cast<int (*)(int)>(dlsym(RTLD_NEXT, "fdatasync"));
  return real(fd);
}
