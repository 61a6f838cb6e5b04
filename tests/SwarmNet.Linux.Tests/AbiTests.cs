using Tmds.Linux;
using static SwarmNet.Linux.LibCExtras;

namespace SwarmNet.Linux;

/// <summary>Every constant, size and offset of our bindings against the C headers of this machine, and the structs that we rely on of the package's.</summary>
[TestFixture]
[Category("Kernel")]
public sealed class AbiTests
{
    [Test]
    public void Our_bindings_agree_with_the_headers()
    {
        var abi = new CHeaderAssertions(
            "dirent.h", "linux/mount.h", "linux/netlink.h", "linux/nsfs.h", "linux/stat.h", "net/if.h", "signal.h", "spawn.h",
            "sys/inotify.h", "sys/prctl.h", "sys/socket.h", "sys/syscall.h", "sys/time.h", "sys/wait.h", "time.h", "unistd.h");
        abi.Constants(typeof(LibCExtras), static name => !name.StartsWith("sizeof_", StringComparison.Ordinal)
            && !name.StartsWith("offsetof_", StringComparison.Ordinal) && name is not "libc");
        abi.Equal($"sizeof(posix_spawnattr_t) <= {sizeof_posix_spawn_block}", 1);
        abi.Equal($"sizeof(posix_spawn_file_actions_t) <= {sizeof_posix_spawn_block}", 1);
        abi.Equal("offsetof(struct dirent64, d_reclen)", offsetof_dirent64_d_reclen);
        abi.Equal("offsetof(struct dirent64, d_name)", offsetof_dirent64_d_name);
        abi.Struct(typeof(ifreq_flags), "struct ifreq");
        abi.Struct(typeof(siginfo_sigchld), "siginfo_t");
        abi.Struct(typeof(sockaddr_nl), "struct sockaddr_nl");
        abi.Struct(typeof(timeval), "struct timeval");

        Assert.That(abi.Count, Is.GreaterThan(40), "reflection must have found the bindings");
        abi.Verify();
    }

    [Test]
    public void Structs_of_the_package_agree_with_the_headers()
    {
        var abi = new CHeaderAssertions(
            "linux/openat2.h", "netinet/in.h", "netpacket/packet.h", "signal.h", "sys/epoll.h", "sys/ioctl.h", "sys/stat.h", "termios.h", "time.h");
        abi.Members<epoll_event>("struct epoll_event", "events", "data");
        abi.Members<open_how>("struct open_how", "flags", "mode", "resolve");
        abi.Members<sigset_t>("sigset_t");
        abi.Members<sockaddr_in>("struct sockaddr_in", "sin_family", "sin_port", "sin_addr");
        abi.Members<sockaddr_ll>("struct sockaddr_ll", "sll_family", "sll_ifindex", "sll_halen");
        abi.Members<stat>("struct stat", "st_ino", "st_size", "st_blocks");
        abi.Members<statx>(
            "struct statx", "stx_nlink", "stx_uid", "stx_gid", "stx_mode", "stx_ino", "stx_size", "stx_mtime", "stx_rdev_major", "stx_rdev_minor",
            "stx_dev_major", "stx_dev_minor", "stx_attributes");
        abi.Members<statx_timestamp>("struct statx_timestamp", "tv_sec", "tv_nsec");
        abi.Members<termios>("struct termios", "c_lflag");
        abi.Members<timespec>("struct timespec", "tv_sec", "tv_nsec");
        abi.Members<winsize>("struct winsize", "ws_row", "ws_col");

        abi.Verify();
    }

    [Test]
    public void A_wrong_constant_is_noticed()
    {
        var abi = new CHeaderAssertions("fcntl.h");
        abi.Equal("O_CREAT", 41);

        Assert.That(abi.Verify, Throws.TypeOf<AssertionException>().With.Message.Contains("O_CREAT is not 41"));
    }
}
