// The tasks of the robustness tests. Each locks /shared/alive/ID, so the kernel tells which containers live. Each notes in
// /shared/overlaps if another task has one of its addresses, and one with a volume notes a changed host name in /shared/losses.
//   task web     sends its host name to whoever connects to port 80
//   task db      writes /data, and notes in /shared/overlaps when another one does too. It keeps trying to connect to web,
//                and notes a timeout in /shared/denials and a connection in /shared/breaches.
//   task journal appends numbered records to /data, and a byte to /shared/acknowledged for each that is on disk. It notes a second
//                writer in /shared/overlaps, and an acknowledged record that it does not find in /shared/losses.
//   task standby appends to /data, which has standby copies. It notes a second writer on any host in /shared/overlaps, an empty
//                volume in /shared/losses, and its host in /shared/standby-hosts.
//   task idle    does nothing with its volume, which is copied together with that of standby
//   task client  at /shared/$NODE.sock: for 'g' it sends what web answers, for 'r' the addresses of tasks.web
//   task echo    the standalone container, which takes no lock
// Those without a volume greet on port 81 with their host name and $NODE, and then echo.
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

static char name[65];

static int must(int result, const char *what) {
    if (result < 0) {
        perror(what);
        _exit(1);
    }
    return result;
}

static void end(int signal) { _exit(signal != SIGTERM); }

static int listener(void *address, socklen_t size) {
    int fd = must(socket(((struct sockaddr *)address)->sa_family, SOCK_STREAM, 0), "socket");
    must(bind(fd, address, size), "bind");
    must(listen(fd, 128), "listen");
    return fd;
}

static void detach(void *(*run)(void *), long argument) {
    pthread_t thread;
    if (pthread_create(&thread, NULL, run, (void *)argument) == 0) {
        pthread_detach(thread);
    }
}

static void *echo(void *argument) {
    int peer = (int)(long)argument;
    char bytes[256];
    dprintf(peer, "%s %s\n", name, getenv("NODE") ? getenv("NODE") : "unknown");
    for (ssize_t count; (count = read(peer, bytes, sizeof bytes)) > 0 && write(peer, bytes, count) == count;) {
    }
    close(peer);
    return NULL;
}

static void *accept_echoes(void *unused) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(81)};
    for (int fd = listener(&address, sizeof address);;) {
        detach(echo, accept(fd, NULL, NULL));
    }
    return unused;
}

static void web(void) {
    detach(accept_echoes, 0);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(80)};
    for (int fd = listener(&address, sizeof address);;) {
        int peer = accept(fd, NULL, NULL);
        dprintf(peer, "%s", name);
        close(peer);
    }
}

static void *trespass(void *unused) {
    struct addrinfo *web, hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    struct timeval timeout = {.tv_usec = 200000};
    int breaches = must(open("/shared/breaches", O_WRONLY | O_APPEND), "breaches");
    int denials = must(open("/shared/denials", O_WRONLY | O_APPEND), "denials");
    for (;; usleep(100000)) {
        if (getaddrinfo("web.", "80", &hints, &web) == 0) {
            int fd = socket(AF_INET, SOCK_STREAM, 0);
            setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
            if (connect(fd, web->ai_addr, web->ai_addrlen) == 0) {
                dprintf(breaches, "%s\n", name);
            } else if (errno == EINPROGRESS) {
                dprintf(denials, ".");
            }
            close(fd);
            freeaddrinfo(web);
        }
    }
    return unused;
}

static void db(void) {
    detach(trespass, 0);
    // It uses its whole grace period, as a database does. Locking the folder works on a full disk.
    signal(SIGTERM, SIG_IGN);
    if (flock(must(open("/data", O_RDONLY), "/data"), LOCK_EX | LOCK_NB) != 0) {
        dprintf(must(open("/shared/overlaps", O_WRONLY | O_APPEND), "overlaps"), "%s\n", name);
    }
    for (;; usleep(300000)) {
        int log = open("/data/log", O_WRONLY | O_APPEND | O_CREAT, 0600);
        dprintf(log, "%s\n", name);
        close(log);
    }
}

static void journal(void) {
    int acknowledged = must(open("/shared/acknowledged", O_WRONLY | O_APPEND), "acknowledged");
    if (flock(acknowledged, LOCK_EX | LOCK_NB) != 0) {
        dprintf(must(open("/shared/overlaps", O_WRONLY | O_APPEND), "overlaps"), "%s\n", name);
        _exit(1);
    }

    // The records begin after some ballast, which makes a move last.
    static char ballast[2 << 20];
    int records = must(open("/data/records", O_RDWR | O_CREAT, 0600), "records");
    long count = lseek(acknowledged, 0, SEEK_END), found;
    if (count == 0) {
        memset(ballast, 1, sizeof ballast);
        must(write(records, ballast, sizeof ballast), "ballast");
        must(fsync(must(open("/data", O_RDONLY), "/data")), "fsync");
    }
    for (long number = 0; number < count; number++) {
        if (must(pread(records, &found, sizeof found, sizeof ballast + number * sizeof found), "read") != sizeof found || found != ~number) {
            dprintf(must(open("/shared/losses", O_WRONLY | O_APPEND), "losses"), "%s lacks record %ld of %ld\n", name, number, count);
            _exit(1);
        }
    }
    for (;; usleep(100000)) {
        long record = ~count;
        if (pwrite(records, &record, sizeof record, sizeof ballast + count * sizeof record) == sizeof record && fsync(records) == 0) {
            count += must(write(acknowledged, ".", 1), "acknowledge");
        }
    }
}

static void standby(void) {
    int hosts = must(open("/shared/standby-hosts", O_WRONLY | O_APPEND), "hosts");
    int log = must(open("/data/log", O_WRONLY | O_APPEND | O_CREAT | O_SYNC, 0600), "log");
    if (flock(must(open("/shared/standby-lock", O_RDONLY | O_CREAT, 0600), "lock"), LOCK_EX | LOCK_NB) != 0) {
        dprintf(must(open("/shared/overlaps", O_WRONLY | O_APPEND), "overlaps"), "%s beside another standby\n", name);
    }
    if (lseek(hosts, 0, SEEK_END) > 0 && lseek(log, 0, SEEK_END) == 0) {
        dprintf(must(open("/shared/losses", O_WRONLY | O_APPEND), "losses"), "%s has an empty volume\n", name);
    }
    dprintf(log, "%s\n", name);
    must(fsync(must(open("/data", O_RDONLY), "/data")), "fsync");
    dprintf(hosts, "%s\n", getenv("NODE"));
    for (;; usleep(300000)) {
        dprintf(log, "%s\n", name);
    }
}

static void get(int peer, struct addrinfo *web) {
    struct timeval timeout = {.tv_sec = 2};
    char answer[65] = "";
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    int isAnswered = connect(fd, web->ai_addr, web->ai_addrlen) == 0 && read(fd, answer, sizeof answer - 1) > 0;
    dprintf(peer, "%s", isAnswered ? answer : "failed");
    close(fd);
}

static void *serve(void *argument) {
    int peer = (int)(long)argument;
    struct addrinfo *found, hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    char order, text[INET_ADDRSTRLEN];
    if (read(peer, &order, 1) != 1 || getaddrinfo(order == 'g' ? "web." : "tasks.web.", "80", &hints, &found) != 0) {
        dprintf(peer, "failed");
    } else {
        if (order == 'g') {
            get(peer, found);
        }
        for (struct addrinfo *one = found; order == 'r' && one; one = one->ai_next) {
            dprintf(peer, "%s ", inet_ntop(AF_INET, &((struct sockaddr_in *)one->ai_addr)->sin_addr, text, sizeof text));
        }
        freeaddrinfo(found);
    }
    close(peer);
    return NULL;
}

static void client(void) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof address.sun_path, "/shared/%s.sock", getenv("NODE"));
    detach(accept_echoes, 0);
    unlink(address.sun_path);
    for (int fd = listener(&address, sizeof address);;) {
        detach(serve, accept(fd, NULL, NULL));
    }
}

static void lock_addresses(void) {
    struct ifaddrs *all;
    char path[100];
    must(getifaddrs(&all), "getifaddrs");
    for (struct ifaddrs *one = all; one; one = one->ifa_next) {
        struct sockaddr_in *address = (struct sockaddr_in *)one->ifa_addr;
        // The overlays are in 10.0.0.0/8.
        if (address && address->sin_family == AF_INET && ntohl(address->sin_addr.s_addr) >> 24 == 10) {
            snprintf(path, sizeof path, "/shared/address-%s", inet_ntoa(address->sin_addr));
            if (flock(must(open(path, O_RDONLY | O_CREAT, 0600), path), LOCK_EX | LOCK_NB) != 0) {
                dprintf(must(open("/shared/overlaps", O_WRONLY | O_APPEND), "overlaps"), "%s shares %s\n", name, path);
            }
        }
    }
}

static void check_hostname(const char *role) {
    char path[100], first[65] = "";
    snprintf(path, sizeof path, "/shared/hostname-%s", role);
    if (symlink(name, path) != 0 && readlink(path, first, sizeof first - 1) > 0 && strcmp(first, name) != 0) {
        dprintf(must(open("/shared/losses", O_WRONLY | O_APPEND), "losses"), "%s was %s, and is %s\n", role, first, name);
    }
}

// A kept host name is not the container's ID, which the path of its mounted files has.
static void read_container_id(void) {
    char line[4096], *found;
    FILE *mounts = fopen("/proc/self/mountinfo", "r");
    while (fgets(line, sizeof line, mounts)) {
        if ((found = strstr(line, "containers/")) && sscanf(found, "containers/%12[0-9a-f]", name) == 1) {
            break;
        }
    }
    fclose(mounts);
}

int main(int count, char **arguments) {
    char path[100];
    signal(SIGTERM, end);
    signal(SIGPIPE, SIG_IGN);
    gethostname(name, sizeof name - 1);
    if (count == 2 && strcmp(arguments[1], "echo") == 0) {
        accept_echoes(NULL);
    }
    if (count == 2 && access("/data", F_OK) == 0) {
        check_hostname(arguments[1]);
        read_container_id();
    }
    lock_addresses();
    snprintf(path, sizeof path, "/shared/alive/%s", name);
    must(flock(must(open(path, O_RDONLY | O_CREAT, 0600), path), LOCK_EX), "flock");
    if (count == 2 && strcmp(arguments[1], "journal") == 0) {
        journal();
    }
    if (count == 2 && strcmp(arguments[1], "standby") == 0) {
        standby();
    }
    while (count == 2 && strcmp(arguments[1], "idle") == 0) {
        pause();
    }
    if (count == 2) {
        (strcmp(arguments[1], "web") == 0 ? web : strcmp(arguments[1], "db") == 0 ? db : client)();
    }
    return 2;
}
