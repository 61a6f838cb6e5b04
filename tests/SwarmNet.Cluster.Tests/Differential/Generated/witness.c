// The program of every generated container. It reports what it sees, as lines of KEY=VALUE, to whoever connects to its socket.
// That costs far less than an exec after each step. Its arguments are words:
//   report      print the report and exit          write=PATH  write a file and exit
//   job=CODE    exit with CODE in its first two runs   shell   exit at the end of its input
// SIGTERM and SIGINT end it with their number as the exit code. SIGUSR1 is only counted.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/un.h>
#include <termios.h>
#include <unistd.h>

static const char *const names[] = {"one", "two", "three", "alias", "web", "short", "short.example", "extra"};
static const char *const folders[] = {"/data", "/other", "/work"};
static volatile sig_atomic_t signals;
static int input_ended;

static void on_signal(int number) {
    if (number != SIGUSR1) _exit(number);
    signals++;
}

static char *slurp(const char *path) {
    static char text[8192];
    int file = open(path, O_RDONLY);
    ssize_t length = read(file, text, sizeof text - 1);
    close(file);
    text[length < 0 ? 0 : length] = 0;
    return text;
}

// Appends a byte and returns the file's length, or 0 if it cannot be written.
static long mark(const char *folder, const char *name) {
    char path[256];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    int file = open(path, O_WRONLY | O_CREAT | O_APPEND, 0644);
    long length = write(file, "x", 1) == 1 ? lseek(file, 0, SEEK_CUR) : 0;
    close(file);
    return length;
}

static void tree(FILE *out, const char *path) {
    struct stat status;
    if (lstat(path, &status)) return;

    // crun sets the sticky bit on the mount points that it makes, and runc does not.
    status.st_mode &= ~S_ISVTX;
    fprintf(out, "file.%s=%o %d:%d %s\n", path, status.st_mode, status.st_uid, status.st_gid, S_ISREG(status.st_mode) ? slurp(path) : "");
    DIR *folder = S_ISDIR(status.st_mode) ? opendir(path) : NULL;
    if (!folder) return;
    for (struct dirent *entry; (entry = readdir(folder));) {
        char below[1024];
        snprintf(below, sizeof below, "%s/%s", path, entry->d_name);
        if (entry->d_name[0] != '.') tree(out, below);
    }
    closedir(folder);
}

static int from_hosts(FILE *out, const char *name) {
    int found = 0;
    char *lines, *words;
    for (char *line = strtok_r(slurp("/etc/hosts"), "\n", &lines); line; line = strtok_r(NULL, "\n", &lines)) {
        char *address = strtok_r(line, " \t", &words);
        for (char *word; !strchr(address, ':') && (word = strtok_r(NULL, " \t", &words));)
            if (!strcmp(word, name)) found = fprintf(out, "name.%s=%s\n", name, address);
    }
    return found;
}

// Asks the engine's embedded server and no other, so that no query leaves the test's host.
static void from_dns(FILE *out, const char *name) {
    unsigned char packet[512] = {0, 1, 1, 0, 0, 1};
    size_t end = 12;
    for (const char *label = name; *label; label += *label == '.') {
        size_t length = packet[end] = strcspn(label, ".");
        memcpy(packet + end + 1, label, length);
        end += length + 1, label += length;
    }
    packet[end + 2] = packet[end + 4] = 1;
    end += 5;
    struct sockaddr_in server = {AF_INET, htons(53), {inet_addr("127.0.0.11")}};
    struct pollfd wait = {socket(AF_INET, SOCK_DGRAM, 0), POLLIN};
    if (!connect(wait.fd, (void *)&server, sizeof server) && write(wait.fd, packet, end) > 0 && poll(&wait, 1, 2000) > 0) {
        ssize_t length = read(wait.fd, packet, sizeof packet);

        // Each A record ends with a data length of 4 and the address.
        for (ssize_t at = end; at + 14 <= length; at++)
            if (!memcmp(packet + at, "\0\1\0\1", 4) && packet[at + 9] == 4)
                fprintf(out, "name.%s=%s\n", name, inet_ntoa(*(struct in_addr *)(packet + at + 10))), at += 13;
    }
    close(wait.fd);
}

static void report(FILE *out, char **arguments) {
    char text[256];
    struct rlimit files;
    struct statvfs mount;
    fprintf(out, "heard=%d signals, input %s\narguments=", signals, input_ended ? "ended" : "open");
    for (; *arguments; arguments++) fprintf(out, "%s ", *arguments);
    fprintf(out, "\nuser=%d:%d\ncwd=%s\n", getuid(), getgid(), getcwd(text, sizeof text));
    fprintf(out, "tty=%d\nfirst=%d\n", isatty(1), getpid() == 1);
    gid_t groups[32];
    for (int i = getgroups(32, groups); i-- > 0;) fprintf(out, "groups=%d\n", groups[i]);
    if (!gethostname(text, sizeof text)) fprintf(out, "hostname=%s\n", text);
    if (!getdomainname(text, sizeof text)) fprintf(out, "domain=%s\n", text);
    if (!getrlimit(RLIMIT_MSGQUEUE, &files)) fprintf(out, "msgqueue=%ld\n", (long)files.rlim_cur);
    if (!statvfs("/", &mount)) fprintf(out, "readonly./=%ld\n", mount.f_flag & ST_RDONLY);
    if (!statvfs("/dev/shm", &mount)) fprintf(out, "shm=%ld\n", (long)(mount.f_blocks * mount.f_frsize));
    for (char **variable = environ; *variable; variable++) fprintf(out, "env.%s\n", *variable);
    for (char *line = strtok(slurp("/proc/self/status"), "\n"); line; line = strtok(NULL, "\n"))
        if (!strncmp(line, "CapEff", 6) || !strncmp(line, "CapBnd", 6) || !strncmp(line, "NoNewP", 6)) fprintf(out, "status=%s\n", line);
    const char *limits[] = {"pids/pids.max", "pids.max", "memory/memory.limit_in_bytes", "memory.max", "cpu/cpu.cfs_quota_us", "cpu.max"};
    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
        snprintf(text, sizeof text, "/sys/fs/cgroup/%s", limits[i]);
        fprintf(out, "limit.%s=%s\n", limits[i], slurp(text));
    }
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++) {
        if (!statvfs(folders[i], &mount)) fprintf(out, "readonly.%s=%ld\n", folders[i], mount.f_flag & ST_RDONLY);
        tree(out, folders[i]);
    }
    int has_server = strstr(slurp("/etc/resolv.conf"), "nameserver 127.0.0.11") != NULL;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (!from_hosts(out, names[i]) && has_server) from_dns(out, names[i]);
    fprintf(out, "end=yes\n");
    fclose(out);
}

int main(int count, char **arguments) {
    const char *self = getenv("WITNESS");
    int is_shell = 0, code = -1;
    for (int i = 1; i < count; i++) {
        if (!strcmp(arguments[i], "report")) return report(stdout, arguments), 0;
        if (!strncmp(arguments[i], "write=", 6)) return !mark("", arguments[i] + 6);
        if (!strncmp(arguments[i], "job=", 4)) code = atoi(arguments[i] + 4);
        is_shell |= !strcmp(arguments[i], "shell");
    }
    struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};
    sigaction(SIGTERM, &action, NULL), sigaction(SIGINT, &action, NULL), sigaction(SIGUSR1, &action, NULL);
    signal(SIGPIPE, SIG_IGN);
    struct termios terminal;
    if (!tcgetattr(0, &terminal)) terminal.c_lflag &= ~ECHO, tcsetattr(0, TCSANOW, &terminal);
    mark("/data", self), mark("/other", self);
    long runs = mark("/var", self);
    dprintf(1, "run %ld\n", runs);
    if (code >= 0 && (runs == 1 || runs == 2)) return code;

    struct sockaddr_un address = {AF_UNIX};
    snprintf(address.sun_path, sizeof address.sun_path, "/dev/shm/%s", self);
    unlink(address.sun_path);
    struct pollfd waits[] = {{0, POLLIN}, {socket(AF_UNIX, SOCK_STREAM, 0), POLLIN}};
    if (bind(waits[1].fd, (void *)&address, sizeof address) || listen(waits[1].fd, 8)) return perror("witness"), 99;
    struct stat input;
    if (fstat(0, &input) || (S_ISCHR(input.st_mode) && !isatty(0))) waits[0].fd = -1;
    for (;;) {
        char line[64] = "";
        if (poll(waits, 2, -1) < 0) continue;
        if (waits[0].revents) {
            if (read(0, line, sizeof line - 1) > 0) dprintf(1, "got %s", line);
            else if (is_shell) return 0;
            else input_ended = 1, waits[0].fd = -1;
        } else {
            int client = accept(waits[1].fd, NULL, NULL);
            if (read(client, line, sizeof line - 1) > 5 && !strncmp(line, "exit ", 5)) return atoi(line + 5);
            report(fdopen(client, "w"), arguments);
        }
    }
}
