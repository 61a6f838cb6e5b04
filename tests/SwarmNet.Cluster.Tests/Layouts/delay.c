/*
 * Delays and drops packets where the kernel has no netem. It makes a tun link, and returns to the kernel what is routed into it.
 *
 *   delay LINK MILLISECONDS LOSS_PER_MILLE      exits when the link exists, and leaves a child running
 */
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#define SLOTS 8192

static struct { long due, length; char bytes[1600]; } queue[SLOTS];

static long now(void)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

int main(int argc, char **argv)
{
    struct ifreq link = { .ifr_flags = IFF_TUN | IFF_NO_PI };
    struct pollfd tun = { .fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK), .events = POLLIN };
    if (argc != 4 || !strncpy(link.ifr_name, argv[1], IFNAMSIZ - 1) || ioctl(tun.fd, TUNSETIFF, &link) < 0 || daemon(0, 0) < 0) {
        perror("delay");
        return 1;
    }
    long delay = atol(argv[2]), loss = atol(argv[3]);
    for (unsigned long head = 0, tail = 0;;) {
        for (; head < tail && queue[head % SLOTS].due <= now(); head++)
            if (write(tun.fd, queue[head % SLOTS].bytes, queue[head % SLOTS].length) < 0)
                continue;
        long wait = head < tail ? queue[head % SLOTS].due - now() : 1000;
        if (poll(&tun, 1, wait > 0 ? wait : 0) > 0 && tun.revents & POLLERR)
            return 0;
        while ((queue[tail % SLOTS].length = read(tun.fd, queue[tail % SLOTS].bytes, sizeof queue[0].bytes)) > 0) {
            queue[tail % SLOTS].due = now() + delay;
            tail += tail - head < SLOTS - 1 && random() % 1000 >= loss;
        }
    }
}
