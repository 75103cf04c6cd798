/* Fails file operations below FAULT_DIR with FAULT_ERRNO: the one numbered FAULT_AT, and with FAULT_LASTS=1 all later ones too.
 * A run of equal operations on one file counts as one. Loaded with LD_PRELOAD. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

extern long readlink(const char *, char *, size_t);

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char last[4200];
static int count;

static int path_fails(const char *call, const char *path) {
  const char *directory = getenv("FAULT_DIR");
  if (!directory || !path || strncmp(path, directory, strlen(directory))) return 0;
  char operation[sizeof last];
  snprintf(operation, sizeof operation, "%s %s", call, path);
  pthread_mutex_lock(&lock);
  int is_new = strcmp(operation, last) != 0, at = atoi(getenv("FAULT_AT"));
  strcpy(last, operation);
  int number = count += is_new;
  pthread_mutex_unlock(&lock);
  if (number < at || (number > at && !atoi(getenv("FAULT_LASTS")))) return 0;
  if (number == at && is_new) fprintf(stderr, "injected fault: %s\n", operation);
  errno = atoi(getenv("FAULT_ERRNO"));
  return 1;
}

static int fd_fails(const char *call, long fd) {
  char link[32], path[4096];
  if ((int) fd < 3) return 0;
  snprintf(link, sizeof link, "/proc/self/fd/%d", (int) fd);
  long length = readlink(link, path, sizeof path - 1);
  path[length < 0 ? 0 : length] = 0;
  return path_fails(call, path);
}

/* All of these take at most six integers or pointers, so one signature passes them on. */
#define WRAP(name, fails, failure) \
  long name(long a, long b, long c, long d, long e, long f) { \
    static long (*real)(long, long, long, long, long, long); \
    if (!real) real = dlsym(RTLD_NEXT, #name); \
    return fails ? failure : real(a, b, c, d, e, f); \
  }
#define BY_PATH(name) WRAP(name, path_fails(#name, (char *) a), -1)
#define BY_FD(name) WRAP(name, fd_fails(#name, a), -1)

BY_PATH(open) BY_PATH(open64) BY_PATH(stat) BY_PATH(stat64) BY_PATH(lstat64) BY_PATH(access) BY_PATH(mkdir) BY_PATH(rmdir)
BY_PATH(unlink) BY_PATH(chmod) BY_PATH(statvfs64)
BY_FD(read) BY_FD(pread) BY_FD(pread64) BY_FD(write) BY_FD(writev) BY_FD(pwrite) BY_FD(pwrite64) BY_FD(fsync) BY_FD(fdatasync)
BY_FD(ftruncate) BY_FD(ftruncate64) BY_FD(fcntl) BY_FD(fcntl64)
WRAP(opendir, path_fails("opendir", (char *) a), 0)
WRAP(statx, path_fails("statx", (char *) b), -1)
WRAP(mmap, fd_fails("mmap", e), -1)
WRAP(mmap64, fd_fails("mmap64", e), -1)

int rename(const char *from, const char *to) {
  return path_fails("rename", from) ? -1 : ((int (*)(const char *, const char *)) dlsym(RTLD_NEXT, "rename"))(from, to);
}
