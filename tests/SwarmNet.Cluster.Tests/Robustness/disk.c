// Faults of a lab host's ext4 disk, which is mounted at FOLDER. Anything but the mount point of IMAGE's loop device is refused.
//   disk fill FOLDER IMAGE  takes every free block for FOLDER/filler
//   disk cut FOLDER IMAGE   stops the file system without flushing data or journal, so what was not synced is lost
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/loop.h>
#include <linux/major.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

// From linux/ext4.h, which older headers lack.
#define EXT4_IOC_SHUTDOWN _IOR('X', 125, uint32_t)
#define EXT4_GOING_FLAGS_NOLOGFLUSH 2

// The machine's own disk may be a loop device too.
static int is_loop_of(dev_t device, const char *path) {
    char link[64], target[256] = "", node[300];
    snprintf(link, sizeof link, "/sys/dev/block/%u:%u", major(device), minor(device));
    if (major(device) != LOOP_MAJOR || readlink(link, target, sizeof target - 1) <= 0) {
        return 0;
    }

    snprintf(node, sizeof node, "/dev/%s", basename(target));
    int loop = open(node, O_RDONLY);
    struct stat opened, image;
    struct loop_info64 info;
    return fstat(loop, &opened) == 0 && opened.st_rdev == device && ioctl(loop, LOOP_GET_STATUS64, &info) == 0
        && stat(path, &image) == 0 && info.lo_device == image.st_dev && info.lo_inode == image.st_ino;
}

int main(int count, char **arguments) {
    struct stat disk, parent;
    int folder = count == 4 ? open(arguments[2], O_RDONLY | O_DIRECTORY) : -1;
    if (fstat(folder, &disk) != 0 || fstatat(folder, "..", &parent, 0) != 0 || disk.st_dev == parent.st_dev
        || !is_loop_of(disk.st_dev, arguments[3])) {
        fputs("that is not the mount point of that image's loop device\n", stderr);
        return 2;
    }

    if (strcmp(arguments[1], "cut") == 0) {
        uint32_t flags = EXT4_GOING_FLAGS_NOLOGFLUSH;
        return ioctl(folder, EXT4_IOC_SHUTDOWN, &flags) != 0;
    }

    // Blocks of deleted files become free with the next commit.
    syncfs(folder);
    int filler = openat(folder, "filler", O_WRONLY | O_CREAT, 0600);
    off_t length = 0;
    for (off_t step = 1 << 24; step >= 1024; step /= 2) {
        while (fallocate(filler, 0, length, step) == 0) {
            length += step;
        }
    }
    return length == 0;
}
