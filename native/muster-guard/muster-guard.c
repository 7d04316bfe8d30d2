/*
 * muster-guard: kills the instances whose run leases have ended.
 *
 *   muster-guard FOLDER CGROUP WATCHDOG-SECONDS LABEL
 *
 * It is a separate process because the cluster starts these instances elsewhere when musterd sends no heartbeats, and the
 * cause may be that musterd is hung or dead. So the guard depends on neither musterd, the network nor a disk.
 *
 * `src/hostagent/lease/process-guard.ts` is the other end. In FOLDER:
 *
 *   NAME       the time, in seconds since boot, after which no process may run below CGROUP/NAME
 *   .watchdog  the path of a watchdog device, or an empty line; removed with the last lease
 *   .report    written by us after each round: when it began, in milliseconds since the boot, then "armed" or why not
 *
 * The watchdog is fed in each round that finds nothing to kill. So the host is reset if the guard dies or hangs, or if a
 * process cannot be killed, but never because the network is down.
 *
 * The guard daemonizes at once, and exits when no lease is left. LABEL identifies it in the output of `ps`.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/watchdog.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define ROUND_MS 250
/* A sweep reads a file of each process of the host. */
#define SWEEP_MS 1000
/* The limit for nested cgroups within an instance, because each level keeps a directory open. */
#define DEPTH_MAX 512

struct watchdog {
  int fd;
  int seconds;
  char path[128];
  char report[256];
};

/* Keeps counting while the host is suspended, as the leader's clock does. */
static long long now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_BOOTTIME, &now);
  return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

static bool read_text(int folder, const char *name, char *text, size_t size) {
  int fd = openat(folder, name, O_RDONLY);
  ssize_t length = fd < 0 ? -1 : read(fd, text, size - 1);
  if (fd >= 0) close(fd);
  text[length < 0 ? 0 : length] = '\0';
  return length >= 0;
}

static bool write_text(int folder, const char *name, const char *text) {
  int fd = openat(folder, name, O_WRONLY | O_CREAT | O_TRUNC, 0600);
  if (fd < 0) return false;
  bool is_whole = write(fd, text, strlen(text)) == (ssize_t)strlen(text);
  close(fd);
  return is_whole;
}

/* False for an instance without a lease. */
static bool has_ended(int folder, const char *name, long long at_ms) {
  char text[32];
  return name[0] != '.' && read_text(folder, name, text, sizeof text) && atoll(text) <= at_ms / 1000;
}

static void read_parents_cgroups(int process, char *text, size_t size) {
  char path[64];
  read_text(process, "status", text, size);
  const char *line = strstr(text, "\nPPid:");
  snprintf(path, sizeof path, "/proc/%d/cgroup", line == NULL ? 0 : atoi(line + strlen("\nPPid:")));
  read_text(AT_FDCWD, path, text, size);
}

/* Thaws the cgroup and all below it, which an instance can freeze itself. */
static void thaw_tree(int parent, const char *name, int depth) {
  int fd = depth > DEPTH_MAX ? -1 : openat(parent, name, O_RDONLY | O_DIRECTORY);
  if (fd < 0) return;
  DIR *below = fdopendir(fd);
  if (below == NULL) {
    close(fd);
    return;
  }
  write_text(fd, "freezer.state", "THAWED");
  for (struct dirent *entry; (entry = readdir(below)) != NULL;)
    if (entry->d_type == DT_DIR && strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
      thaw_tree(fd, entry->d_name, depth + 1);
  closedir(below);
}

/* A process frozen by the cgroup v1 freezer dies only once it is thawed. A mount may show only part of the hierarchy. */
static void thaw(const char *freezer) {
  FILE *mounts = fopen("/proc/self/mountinfo", "r");
  if (mounts == NULL) return;
  char line[PATH_MAX], root[PATH_MAX], point[PATH_MAX], path[2 * PATH_MAX];
  while (fgets(line, sizeof line, mounts) != NULL) {
    const char *type = strstr(line, " - cgroup ");
    if (type == NULL || strstr(type, "freezer") == NULL || sscanf(line, "%*s %*s %*s %s %s", root, point) != 2) continue;
    size_t hidden = strcmp(root, "/") == 0 ? 0 : strlen(root);
    if (strncmp(freezer, root, hidden) != 0) continue;
    snprintf(path, sizeof path, "%s%s", point, freezer + hidden);
    thaw_tree(AT_FDCWD, path, 0);
  }
  fclose(mounts);
}

/* From a process's cgroup list, finds the cgroup v1 freezer path of its whole instance, or an empty string. */
static void find_freezer(const char *text, const char *cgroup, char freezer[PATH_MAX]) {
  freezer[0] = '\0';
  for (const char *line = text; line != NULL; line = strchr(line + 1, '\n'))
    if (sscanf(line, "%*d:freezer:%4095[^\n]", freezer) == 1) break;
  char *base = strstr(freezer, cgroup);
  *(base == NULL ? freezer : strchrnul(base + strlen(cgroup), '/')) = '\0';
}

/* An instance may name cgroups below its own as it likes, so only the first match counts. */
static bool is_doomed(int process, int folder, const char *cgroup, long long at_ms, char freezer[PATH_MAX]) {
  static char text[65536];
  /* Some kernels refuse to name a cgroup that lies too deep. A container's init is still the child of its monitor. */
  bool is_hidden = !read_text(process, "cgroup", text, sizeof text);
  if (is_hidden) read_parents_cgroups(process, text, sizeof text);
  char *name = strstr(text, cgroup);
  if (name == NULL) return false;
  name += strlen(cgroup);
  char *end = name + strcspn(name, "/\n");
  /* liblxc's monitor is needed to clean up after the container. */
  if (!is_hidden && strncmp(end, "/monitor", strlen("/monitor")) == 0) return false;
  find_freezer(text, cgroup, freezer);
  *end = '\0';
  return has_ended(folder, name, at_ms);
}

/* Returns whether there was anything to kill. An open /proc directory stays with its process even if the PID is reused. */
static bool sweep(DIR *processes, int folder, const char *cgroup, long long at_ms, bool thaws) {
  bool has_found = false;
  char freezer[PATH_MAX], thawed[PATH_MAX] = "";
  rewinddir(processes);
  for (struct dirent *entry; (entry = readdir(processes)) != NULL;) {
    if (atoi(entry->d_name) <= 0) continue;
    int process = openat(dirfd(processes), entry->d_name, O_RDONLY | O_DIRECTORY);
    if (process < 0) continue;
    if (is_doomed(process, folder, cgroup, at_ms, freezer)) {
      syscall(SYS_pidfd_send_signal, process, SIGKILL, NULL, 0);
      if (thaws && freezer[0] != '\0' && strcmp(freezer, thawed) != 0) thaw(strcpy(thawed, freezer));
      has_found = true;
    }
    close(process);
  }
  return has_found;
}

/* Without the magic "V", the watchdog keeps running after the device is closed. */
static void disarm(struct watchdog *dog) {
  if (dog->fd >= 0) {
    if (write(dog->fd, "V", 1) != 1) perror("disarming the watchdog");
    close(dog->fd);
  }
  dog->fd = -1;
  dog->report[0] = '\0';
}

/* A watchdog whose timeout is longer than the leader waits is still fed, because it may be impossible to disarm. */
static void follow_watchdog(struct watchdog *dog, int folder) {
  char path[sizeof dog->path];
  read_text(folder, ".watchdog", path, sizeof path);
  path[strcspn(path, "\n")] = '\0';
  if (strcmp(path, dog->path) != 0) disarm(dog);
  strcpy(dog->path, path);
  if (dog->fd >= 0 || path[0] == '\0') return;
  int seconds = dog->seconds;
  dog->fd = open(path, O_WRONLY | O_NONBLOCK);
  if (dog->fd < 0)
    snprintf(dog->report, sizeof dog->report, "%s cannot be opened: %s", path, strerror(errno));
  else if (ioctl(dog->fd, WDIOC_SETTIMEOUT, &seconds) != 0 || seconds > dog->seconds)
    snprintf(dog->report, sizeof dog->report, "%s takes no timeout of %d s", path, dog->seconds);
  else
    strcpy(dog->report, "armed");
}

static void report(int folder, long long round_ms, const struct watchdog *dog) {
  char text[sizeof dog->report + 32];
  snprintf(text, sizeof text, "%lld %s\n", round_ms, dog->report);
  if (write_text(folder, ".report.new", text)) renameat(folder, ".report.new", folder, ".report");
}

static void guard(DIR *leases, DIR *processes, const char *cgroup, struct watchdog *dog) {
  int folder = dirfd(leases);
  long long swept_ms = 0;
  bool has_survivors = false;
  for (;; usleep(ROUND_MS * 1000)) {
    long long round_ms = now_ms();
    bool has_leases = false, is_any_over = false;
    rewinddir(leases);
    for (struct dirent *entry; (entry = readdir(leases)) != NULL;) {
      has_leases |= entry->d_name[0] != '.';
      is_any_over |= has_ended(folder, entry->d_name, round_ms);
    }
    /* A listing may miss a file that is being replaced, so musterd must also have removed ".watchdog". */
    if (!has_leases && faccessat(folder, ".watchdog", F_OK, 0) != 0 && errno == ENOENT) return;
    if (has_survivors || (is_any_over && round_ms - swept_ms >= SWEEP_MS)) {
      /* Thaw only after all processes have been signalled, so that none runs again. */
      has_survivors = sweep(processes, folder, cgroup, round_ms, has_survivors);
      swept_ms = round_ms;
    }
    follow_watchdog(dog, folder);
    if (dog->fd >= 0 && !has_survivors && write(dog->fd, ".", 1) != 1) disarm(dog);
    report(folder, round_ms, dog);
  }
}

/* The guard is needed most when the host is short of memory or CPU time. Each of these measures is best effort. */
static void harden(void) {
  const int ignored[] = {SIGHUP, SIGINT, SIGPIPE, SIGTERM};
  for (size_t i = 0; i < sizeof ignored / sizeof *ignored; i++) signal(ignored[i], SIG_IGN);
  write_text(AT_FDCWD, "/proc/self/oom_score_adj", "-1000");
  setpriority(PRIO_PROCESS, 0, -20);
  mlockall(MCL_CURRENT);
}

static int fail(const char *what) {
  fprintf(stderr, "muster-guard: %s: %s\n", what, strerror(errno));
  return 1;
}

int main(int argc, char **argv) {
  if (argc != 5) {
    fputs("usage: muster-guard FOLDER CGROUP WATCHDOG-SECONDS LABEL\n", stderr);
    return 2;
  }
  DIR *leases = opendir(argv[1]);
  if (leases == NULL) return fail(argv[1]);
  DIR *processes = opendir("/proc");
  if (processes == NULL) return fail("/proc");
  if (flock(dirfd(leases), LOCK_EX | LOCK_NB) != 0) return errno == EWOULDBLOCK ? 0 : fail(argv[1]);
  if (daemon(0, 0) != 0) return fail("going into the background");
  harden();
  char cgroup[PATH_MAX];
  snprintf(cgroup, sizeof cgroup, "/%s/", argv[2]);
  struct watchdog dog = {.fd = -1, .seconds = atoi(argv[3])};
  guard(leases, processes, cgroup, &dog);
  disarm(&dog);
  unlinkat(dirfd(leases), ".report", 0);
  return 0;
}
