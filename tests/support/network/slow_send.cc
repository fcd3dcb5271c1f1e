// For LD_PRELOAD: sendmsg returns 20 ms after it has sent, as it does when the thread is preempted.
// Another thread then reads the response before the write has completed.
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

extern "C" ssize_t sendmsg(int fd, const msghdr* message, int flags) {
  const ssize_t sent = ::syscall(SYS_sendmsg, fd, message, flags);
  if (sent > 0) ::usleep(20'000);
  return sent;
}
