/*
 * Preloaded into a node: each sync holds its thread DELAY_MS longer, whichever thread calls it.
 * A write to a file that was opened with O_SYNC or O_DSYNC counts as a sync.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static int writesThrough(int fd) {
  int flags = fcntl(fd, F_GETFL);
  return flags != -1 && (flags & O_DSYNC);
}

#define DELAYED(type, name, parameters, arguments, isSync)   \
  type name parameters {                                     \
    static type(*real) parameters;                           \
    if (!real) real = dlsym(RTLD_NEXT, #name);               \
    struct timespec rest = {0, DELAY_MS * 1000000};          \
    if (isSync)                                              \
      while (nanosleep(&rest, &rest) && errno == EINTR) {}   \
    return real arguments;                                   \
  }

DELAYED(int, fsync, (int fd), (fd), 1)
DELAYED(int, fdatasync, (int fd), (fd), 1)
DELAYED(ssize_t, write, (int fd, const void *bytes, size_t n), (fd, bytes, n), writesThrough(fd))
DELAYED(ssize_t, writev, (int fd, const struct iovec *parts, int n), (fd, parts, n), writesThrough(fd))
DELAYED(ssize_t, pwrite64, (int fd, const void *bytes, size_t n, off64_t at), (fd, bytes, n, at), writesThrough(fd))
DELAYED(ssize_t, pwritev64, (int fd, const struct iovec *parts, int n, off64_t at), (fd, parts, n, at), writesThrough(fd))
