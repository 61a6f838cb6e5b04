/*
 * The server and client of the layout tests. Busybox has no UDP client or server, and a VIP works only for processes of a task.
 *
 *   probe serve PORT            echoes TCP and UDP; the first line of each reply is "HOSTNAME CLIENT_ADDRESS"
 *   probe resolver ADDRESS      answers every DNS query for an A record with 192.0.2.53
 *   probe resolve NAME          prints the IPv4 addresses of a name
 *   probe ask REQUEST...        sends each request, PROTOCOL/HOST/PORT/BYTES[/SOURCE_ADDRESS], and prints "REQUEST HOSTNAME CLIENT_ADDRESS"
 *                               or "REQUEST failed: REASON"
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

enum { HEADER = 64, TCP_SECONDS = 10, UDP_SECONDS = 2, UDP_ATTEMPTS = 4 };

static char buffer[65536];

static int bound(int type, const char *address, int port)
{
    struct sockaddr_in local = { .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = inet_addr(address) };
    int fd = socket(AF_INET, type, 0);
    if (fd < 0 || bind(fd, (struct sockaddr *)&local, sizeof local) < 0) {
        perror(address);
        exit(1);
    }
    return fd;
}

static void write_header(struct in_addr client)
{
    char host[40] = "";
    gethostname(host, sizeof host - 1);
    memset(buffer, 0, HEADER);
    snprintf(buffer, HEADER, "%s %s", host, inet_ntoa(client));
}

static int send_bytes(int fd, long count)
{
    while (count > 0) {
        long sent = send(fd, buffer, count < (long)sizeof buffer ? count : (long)sizeof buffer, MSG_NOSIGNAL);
        if (sent < 0)
            return -1;
        count -= sent;
    }
    return 0;
}

static long count_bytes(int fd)
{
    long count = 0, got;
    while ((got = read(fd, buffer, sizeof buffer)) > 0)
        count += got;
    return got < 0 ? -1 : count;
}

static void serve_udp(int fd)
{
    int on = 1;
    setsockopt(fd, IPPROTO_IP, IP_PKTINFO, &on, sizeof on);
    for (;;) {
        struct sockaddr_in client;
        struct cmsghdr control[4];
        struct iovec data = { buffer, sizeof buffer };
        struct msghdr message = { .msg_name = &client, .msg_namelen = sizeof client, .msg_iov = &data, .msg_iovlen = 1,
                                  .msg_control = control, .msg_controllen = sizeof control };
        long got = recvmsg(fd, &message, 0);
        if (got < HEADER)
            continue;
        /* The reply comes from the address that was asked, and takes the route that the kernel chooses. */
        ((struct in_pktinfo *)CMSG_DATA(control))->ipi_ifindex = 0;
        write_header(client.sin_addr);
        data.iov_len = got;
        sendmsg(fd, &message, 0);
    }
}

static void serve(int port)
{
    int udp = bound(SOCK_DGRAM, "0.0.0.0", port), tcp = bound(SOCK_STREAM, "0.0.0.0", port);
    listen(tcp, 64);
    signal(SIGCHLD, SIG_IGN);
    if (fork() == 0)
        serve_udp(udp);
    for (;;) {
        struct sockaddr_in client;
        socklen_t length = sizeof client;
        int fd = accept(tcp, (struct sockaddr *)&client, &length);
        if (fd >= 0 && fork() == 0) {
            long count = count_bytes(fd);
            write_header(client.sin_addr);
            _exit(send_bytes(fd, count) < 0);
        }
        close(fd);
    }
}

/* RFC 1035 section 4.1: the query's header and question, then one record that points at the question's name. */
static void resolver(const char *address)
{
    static const char record[] = "\xc0\x0c\0\1\0\1\0\0\0\0\0\4\xc0\0\2\x35";
    int fd = bound(SOCK_DGRAM, address, 53);
    for (;;) {
        struct sockaddr_in client;
        socklen_t length = sizeof client;
        long got = recvfrom(fd, buffer, 512, 0, (struct sockaddr *)&client, &length);
        long end = got > 12 ? 12 + (long)strnlen(buffer + 12, got - 12) + 5 : got + 1;
        if (end > got)
            continue;
        int is_a = buffer[end - 4] == 0 && buffer[end - 3] == 1;
        memcpy(buffer + 2, "\x81\x80\0\1\0\0\0\0\0\0", 10);
        buffer[7] = is_a;
        memcpy(buffer + end, record, 16);
        sendto(fd, buffer, end + 16 * is_a, 0, (struct sockaddr *)&client, length);
    }
}

static struct addrinfo *resolve(const char *name, const char *port)
{
    struct addrinfo *found, hints = { .ai_family = AF_INET, .ai_socktype = SOCK_STREAM };
    return getaddrinfo(name, port, &hints, &found) == 0 ? found : NULL;
}

/* Returns NULL and the reply's header, or the step that failed. */
static const char *exchange(int fd, int is_tcp, long bytes, char *header)
{
    if (is_tcp) {
        if (send_bytes(fd, bytes) < 0 || shutdown(fd, SHUT_WR) < 0)
            return "upload";
        return recv(fd, header, HEADER, MSG_WAITALL) == HEADER && count_bytes(fd) == bytes - HEADER ? NULL : "download";
    }
    /* Path MTU discovery may cost one datagram in each direction. */
    for (int attempt = 0; attempt < UDP_ATTEMPTS; attempt++) {
        if (send(fd, buffer, bytes, 0) == bytes && recv(fd, header, HEADER, MSG_TRUNC) == bytes)
            return NULL;
    }
    return "echo";
}

static void ask(const char *request)
{
    char protocol[4], host[64], port[6], source[16] = "0.0.0.0", header[HEADER + 1] = "";
    long bytes;
    if (sscanf(request, "%3[^/]/%63[^/]/%5[^/]/%ld/%15s", protocol, host, port, &bytes, source) < 4 || bytes < HEADER) {
        fprintf(stderr, "%s is not a request\n", request);
        exit(2);
    }
    int is_tcp = strcmp(protocol, "tcp") == 0, fd = bound(is_tcp ? SOCK_STREAM : SOCK_DGRAM, source, 0);
    struct timeval timeout = { .tv_sec = is_tcp ? TCP_SECONDS : UDP_SECONDS };
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    struct addrinfo *server = resolve(host, port);
    const char *failed = !server ? "resolve"
        : connect(fd, server->ai_addr, server->ai_addrlen) < 0 ? "connect" : exchange(fd, is_tcp, bytes, header);
    if (failed)
        printf("%s failed: %s: %s\n", request, failed, strerror(errno));
    else
        printf("%s %s\n", request, header);
}

int main(int argc, char **argv)
{
    if (argc == 3 && strcmp(argv[1], "serve") == 0) {
        serve(atoi(argv[2]));
    } else if (argc == 3 && strcmp(argv[1], "resolver") == 0) {
        resolver(argv[2]);
    } else if (argc == 3 && strcmp(argv[1], "resolve") == 0) {
        for (struct addrinfo *found = resolve(argv[2], NULL); found; found = found->ai_next)
            puts(inet_ntoa(((struct sockaddr_in *)found->ai_addr)->sin_addr));
    } else if (argc > 2 && strcmp(argv[1], "ask") == 0) {
        /* All at once, so that lost requests cost one timeout together. */
        for (int i = 2; i < argc; i++) {
            if (fork() == 0) {
                ask(argv[i]);
                return 0;
            }
        }
        while (wait(NULL) > 0)
            continue;
    } else {
        fputs("usage: probe serve PORT | resolver ADDRESS | resolve NAME | ask REQUEST...\n", stderr);
        return 2;
    }
    return 0;
}
