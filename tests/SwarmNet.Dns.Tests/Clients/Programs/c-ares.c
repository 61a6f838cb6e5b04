#include <netdb.h>
#include <stdio.h>
#include <sys/select.h>
#include <ares.h>

static void print(void *name, int error, int timeouts, struct ares_addrinfo *found)
{
    if (error || timeouts) {
        printf("%s %s\n", (char *)name, timeouts ? "timeout" : error == ARES_ENOTFOUND ? "unknown" : ares_strerror(error));
        return;
    }
    for (struct ares_addrinfo_node *node = found->nodes; node; node = node->ai_next) {
        char text[64];
        getnameinfo(node->ai_addr, node->ai_addrlen, text, sizeof text, NULL, 0, NI_NUMERICHOST);
        printf("%s %s\n", (char *)name, text);
    }
}

/* All names at once. */
int main(int count, char **names)
{
    ares_channel channel;
    if (ares_init(&channel))
        return 1;
    for (int i = 1; i < count; i++)
        ares_getaddrinfo(channel, names[i], NULL, &(struct ares_addrinfo_hints){ .ai_family = AF_UNSPEC }, print, names[i]);
    for (;;) {
        fd_set readable = { 0 }, writable = { 0 };
        int limit = ares_fds(channel, &readable, &writable);
        if (!limit)
            return 0;
        select(limit, &readable, &writable, NULL, ares_timeout(channel, NULL, &(struct timeval){ 0 }));
        ares_process(channel, &readable, &writable);
    }
}
