/*
 * A slow or hung disk for one process, loaded with LD_PRELOAD. Every file and directory that the process
 * changes counts as being on that disk, its log and configuration too. Reads are never slow, but
 * those of one range of one file can fail.
 * slow-disk.ts builds it, and controls it through the file that SLOW_DISK names.
 */
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { WORKS, HANGS_AT_NEXT_SYNC, HUNG };

static struct disk { atomic_int state, sync_ms; atomic_llong bad_inode, bad_start, bad_end; } unattached, *disk = &unattached;

__attribute__((constructor)) static void attach(void) {
  const char *path = getenv("SLOW_DISK");
  int fd = path ? syscall(SYS_openat, AT_FDCWD, path, O_RDWR) : -1;
  struct disk *shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (shared == MAP_FAILED) {
    perror("slow-disk: SLOW_DISK must name the control file");
    _exit(2);
  }
  close(fd);
  disk = shared;
}

static void before_change(void) {
  while (disk->state == HUNG) usleep(5000);
}

static void before_write(int fd) {
  struct stat file;
  if (disk->state == HUNG && fstat(fd, &file) == 0 && S_ISREG(file.st_mode)) before_change();
}

static void before_sync(void) {
  int armed = HANGS_AT_NEXT_SYNC, ms = disk->sync_ms;
  atomic_compare_exchange_strong(&disk->state, &armed, HUNG);
  struct timespec left = {ms / 1000, ms % 1000 * 1000000L};
  while (ms > 0 && nanosleep(&left, &left) != 0 && errno == EINTR) {}
  before_change();
}

static int has_bad_range(int fd) {
  struct stat file;
  return disk->bad_inode != 0 && fstat(fd, &file) == 0 && S_ISREG(file.st_mode) &&
    (long long)file.st_ino == disk->bad_inode;
}

/* A negative position stands for the file's own. */
static int is_unreadable(int fd, size_t n, off64_t at) {
  if (!has_bad_range(fd)) return 0;
  if (at < 0) at = lseek64(fd, 0, SEEK_CUR);
  if (at >= disk->bad_end || at + (off64_t)n <= disk->bad_start) return 0;
  errno = EIO;
  return 1;
}

static void before_truncation(int fd, off64_t size) {
  before_write(fd);
  if (has_bad_range(fd) && size <= disk->bad_start) disk->bad_inode = 0;
}

#define CALL(name, arguments) \
  static __typeof__(name) *next; \
  if (!next) next = dlsym(RTLD_NEXT, #name); \
  return next arguments

#define WRAP(type, name, parameters, arguments, wait) \
  type name parameters { wait; CALL(name, arguments); }

WRAP(int, fsync, (int fd), (fd), before_sync())
WRAP(int, fdatasync, (int fd), (fd), before_sync())
WRAP(ssize_t, read, (int fd, void *p, size_t n), (fd, p, n), if (is_unreadable(fd, n, -1)) return -1)
WRAP(ssize_t, write, (int fd, const void *p, size_t n), (fd, p, n), before_write(fd))
WRAP(ssize_t, writev, (int fd, const struct iovec *v, int n), (fd, v, n), before_write(fd))
WRAP(int, rename, (const char *from, const char *to), (from, to), before_change())
WRAP(int, link, (const char *from, const char *to), (from, to), before_change())
WRAP(int, unlink, (const char *path), (path), before_change())
WRAP(int, mkdir, (const char *path, mode_t mode), (path, mode), before_change())

/* These have a second name that ends in 64. The writes of stdio stay inside libc, so fopen waits for them. */
#define WRAP_SIZED(S) \
  WRAP(ssize_t, pread##S, (int fd, void *p, size_t n, off##S##_t at), (fd, p, n, at), \
    if (is_unreadable(fd, n, at)) return -1) \
  WRAP(ssize_t, pwrite##S, (int fd, const void *p, size_t n, off##S##_t at), (fd, p, n, at), before_write(fd)) \
  WRAP(ssize_t, pwritev##S, (int fd, const struct iovec *v, int n, off##S##_t at), (fd, v, n, at), before_write(fd)) \
  WRAP(int, ftruncate##S, (int fd, off##S##_t size), (fd, size), before_truncation(fd, size)) \
  WRAP(FILE *, fopen##S, (const char *path, const char *mode), (path, mode), if (*mode != 'r') before_change()) \
  int open##S(const char *path, int flags, ...) { \
    va_list rest; \
    va_start(rest, flags); \
    mode_t mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, mode_t) : 0; \
    va_end(rest); \
    if (flags & O_CREAT) before_change(); \
    CALL(open##S, (path, flags, mode)); \
  }

WRAP_SIZED()
WRAP_SIZED(64)
