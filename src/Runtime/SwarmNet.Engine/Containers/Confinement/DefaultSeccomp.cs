using System.Text.Json.Nodes;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers.Confinement;

/// <summary>
/// The default profile: what Docker's allows (of June 2026). Left out are calls that change the host (its time, modules, mounts, swap), and some that are
/// rarely used and were often a way out (<c>io_uring_*</c>, <c>userfaultfd</c>, <c>keyctl</c>).
/// </summary>
internal static class DefaultSeccomp
{
    /// <summary>Flags of clone(2) that make new namespaces: CLONE_NEWNS, NEWCGROUP, NEWUTS, NEWIPC, NEWUSER, NEWPID, NEWNET.</summary>
    private const long NamespaceFlags = 0x7E020000;

    /// <summary>With ptrace(2), which Docker allows from Linux 4.8 on: older than any that .NET runs on.</summary>
    private const string Always = """
        accept accept4 access adjtimex alarm bind brk cachestat capget capset chdir chmod chown chown32 clock_adjtime clock_adjtime64 clock_getres
        clock_getres_time64 clock_gettime clock_gettime64 clock_nanosleep clock_nanosleep_time64 close close_range connect copy_file_range creat dup
        dup2 dup3 epoll_create epoll_create1 epoll_ctl epoll_ctl_old epoll_pwait epoll_pwait2 epoll_wait epoll_wait_old eventfd eventfd2 execve
        execveat exit exit_group faccessat faccessat2 fadvise64 fadvise64_64 fallocate fanotify_mark fchdir fchmod fchmodat fchmodat2 fchown fchown32
        fchownat fcntl fcntl64 fdatasync fgetxattr flistxattr flock fork fremovexattr fsetxattr fstat fstat64 fstatat64 fstatfs fstatfs64 fsync
        ftruncate ftruncate64 futex futex_requeue futex_time64 futex_wait futex_waitv futex_wake futimesat get_robust_list get_thread_area getcpu
        getcwd getdents getdents64 getegid getegid32 geteuid geteuid32 getgid getgid32 getgroups getgroups32 getitimer getpeername getpgid getpgrp
        getpid getppid getpriority getrandom getresgid getresgid32 getresuid getresuid32 getrlimit getrusage getsid getsockname getsockopt gettid
        gettimeofday getuid getuid32 getxattr getxattrat inotify_add_watch inotify_init inotify_init1 inotify_rm_watch io_cancel io_destroy
        io_getevents io_pgetevents io_pgetevents_time64 io_setup io_submit ioctl ioprio_get ioprio_set ipc kill landlock_add_rule
        landlock_create_ruleset landlock_restrict_self lchown lchown32 lgetxattr link linkat listen listmount listxattr listxattrat llistxattr _llseek
        lremovexattr lseek lsetxattr lstat lstat64 madvise map_shadow_stack membarrier memfd_create memfd_secret mincore mkdir mkdirat mknod mknodat
        mlock mlock2 mlockall mmap mmap2 mprotect mq_getsetattr mq_notify mq_open mq_timedreceive mq_timedreceive_time64 mq_timedsend
        mq_timedsend_time64 mq_unlink mremap mseal msgctl msgget msgrcv msgsnd msync munlock munlockall munmap name_to_handle_at nanosleep newfstatat
        _newselect open openat openat2 pause pidfd_open pidfd_send_signal pipe pipe2 pkey_alloc pkey_free pkey_mprotect poll ppoll ppoll_time64 prctl
        pread64 preadv preadv2 prlimit64 process_mrelease process_vm_readv process_vm_writev pselect6 pselect6_time64 ptrace pwrite64 pwritev pwritev2
        read readahead readlink readlinkat readv recv recvfrom recvmmsg recvmmsg_time64 recvmsg remap_file_pages removexattr removexattrat rename
        renameat renameat2 restart_syscall riscv_hwprobe rmdir rseq rt_sigaction rt_sigpending rt_sigprocmask rt_sigqueueinfo rt_sigreturn
        rt_sigsuspend rt_sigtimedwait rt_sigtimedwait_time64 rt_tgsigqueueinfo sched_get_priority_max sched_get_priority_min sched_getaffinity
        sched_getattr sched_getparam sched_getscheduler sched_rr_get_interval sched_rr_get_interval_time64 sched_setaffinity sched_setattr
        sched_setparam sched_setscheduler sched_yield seccomp select semctl semget semop semtimedop semtimedop_time64 send sendfile sendfile64
        sendmmsg sendmsg sendto set_robust_list set_thread_area set_tid_address setfsgid setfsgid32 setfsuid setfsuid32 setgid setgid32 setgroups
        setgroups32 setitimer setpgid setpriority setregid setregid32 setresgid setresgid32 setresuid setresuid32 setreuid setreuid32 setrlimit setsid
        setsockopt setuid setuid32 setxattr setxattrat shmat shmctl shmdt shmget shutdown sigaltstack signalfd signalfd4 sigprocmask sigreturn
        socketcall socketpair splice stat stat64 statfs statfs64 statmount statx symlink symlinkat sync sync_file_range syncfs sysinfo tee tgkill time
        timer_create timer_delete timer_getoverrun timer_gettime timer_gettime64 timer_settime timer_settime64 timerfd_create timerfd_gettime
        timerfd_gettime64 timerfd_settime timerfd_settime64 times tkill truncate truncate64 ugetrlimit umask uname unlink unlinkat uretprobe utime
        utimensat utimensat_time64 utimes vfork vmsplice wait4 waitid waitpid write writev
        """;

    /// <summary>Calls that only some machines have.</summary>
    private static readonly (string[] Machines, string Calls)[] ByMachine =
    [
        (["amd64", "x32"], "arch_prctl"),
        (["amd64", "x32", "x86"], "modify_ldt"),
        (["arm", "arm64"], "arm_fadvise64_64 arm_sync_file_range breakpoint cacheflush set_tls sync_file_range2"),
        (["ppc64le"], "swapcontext sync_file_range2"),
        (["riscv64"], "riscv_flush_icache"),
        (["s390", "s390x"], "s390_pci_mmio_read s390_pci_mmio_write s390_runtime_instr"),
    ];

    /// <summary>The 32-bit calls that a kernel takes beside its own; all others are refused.</summary>
    private static readonly (string Architecture, string[] SubArchitectures)[] Families =
    [
        ("SCMP_ARCH_X86_64", ["SCMP_ARCH_X86", "SCMP_ARCH_X32"]),
        ("SCMP_ARCH_AARCH64", ["SCMP_ARCH_ARM"]),
        ("SCMP_ARCH_S390X", ["SCMP_ARCH_S390"]),
    ];

    /// <summary>Calls that come with a capability.</summary>
    private static readonly (string Capability, string Calls)[] ByCapability =
    [
        ("CAP_DAC_READ_SEARCH", "open_by_handle_at"),
        ("CAP_SYS_ADMIN",
            "bpf clone clone3 fanotify_init fsconfig fsmount fsopen fspick lookup_dcookie lsm_get_self_attr lsm_list_modules lsm_set_self_attr mount "
            + "mount_setattr move_mount open_tree perf_event_open quotactl quotactl_fd setdomainname sethostname setns syslog umount umount2 unshare"),
        ("CAP_SYS_BOOT", "reboot"),
        ("CAP_SYS_CHROOT", "chroot"),
        ("CAP_SYS_MODULE", "delete_module init_module finit_module"),
        ("CAP_SYS_PACCT", "acct"),
        ("CAP_SYS_PTRACE", "kcmp pidfd_getfd process_madvise process_vm_readv process_vm_writev ptrace"),
        ("CAP_SYS_RAWIO", "iopl ioperm"),
        ("CAP_SYS_TIME", "settimeofday stime clock_settime clock_settime64"),
        ("CAP_SYS_TTY_CONFIG", "vhangup"),
        ("CAP_SYS_NICE", "get_mempolicy mbind set_mempolicy set_mempolicy_home_node"),
        ("CAP_SYSLOG", "syslog"),
        ("CAP_BPF", "bpf"),
        ("CAP_PERFMON", "perf_event_open"),
    ];

    /// <summary>Execution domains of personality(2) that change nothing of the address space's protection; the last one only asks.</summary>
    private static readonly long[] Personalities = [0x0, 0x8, 0x20000, 0x20008, 0xffffffff];

    public static JsonObject Profile { get; } = Make();

    private static JsonObject Make()
    {
        var rules = new List<JsonNode> { Allow(Always) };
        rules.AddRange(ByMachine.Select(entry => If(Allow(entry.Calls), "includes", "arches", entry.Machines)));
        rules.AddRange(ByCapability.Select(entry => If(Allow(entry.Calls), "includes", "caps", entry.Capability)));
        rules.AddRange(Personalities.Select(personality => When("personality", 0, "SCMP_CMP_EQ", personality)));

        // AF_ALG is the kernel's cryptography, rarely used and a way to root in 2026 (CVE-2026-31431); AF_VSOCK reaches the machine that a virtual host runs on.
        // Rules of one call are alternatives, so "neither of the two" is three ranges.
        rules.Add(When("socket", 0, "SCMP_CMP_LT", AF_ALG));
        rules.Add(When("socket", 0, "SCMP_CMP_EQ", AF_ALG + 1));
        rules.Add(When("socket", 0, "SCMP_CMP_GT", AF_VSOCK));

        // No new namespaces. Its first two arguments are swapped on s390.
        string[] s390 = ["s390", "s390x"];
        var clone = If(When("clone", 0, "SCMP_CMP_MASKED_EQ", NamespaceFlags), "excludes", "caps", "CAP_SYS_ADMIN");
        clone["excludes"]!["arches"] = Texts(s390);
        rules.Add(clone);
        rules.Add(If(If(When("clone", 1, "SCMP_CMP_MASKED_EQ", NamespaceFlags), "excludes", "caps", "CAP_SYS_ADMIN"), "includes", "arches", s390));

        // Its flags are in memory, where no filter can look: libraries fall back to clone.
        var clone3 = Allow("clone3");
        (clone3["action"], clone3["errnoRet"]) = ("SCMP_ACT_ERRNO", ENOSYS);
        rules.Add(If(clone3, "excludes", "caps", "CAP_SYS_ADMIN"));
        return new JsonObject
        {
            ["defaultAction"] = "SCMP_ACT_ERRNO",
            ["defaultErrnoRet"] = EPERM,
            ["archMap"] = new JsonArray([.. Families.Select(family => (JsonNode)new JsonObject
            {
                ["architecture"] = family.Architecture, ["subArchitectures"] = Texts(family.SubArchitectures),
            })]),
            ["syscalls"] = new JsonArray([.. rules]),
        };
    }

    private static JsonObject Allow(string calls) => new()
    {
        ["names"] = Texts(calls.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)),
        ["action"] = "SCMP_ACT_ALLOW",
    };

    private static JsonObject When(string call, int index, string comparison, long value)
    {
        var rule = Allow(call);
        rule["args"] = new JsonArray(new JsonObject { ["index"] = index, ["value"] = value, ["valueTwo"] = 0, ["op"] = comparison });
        return rule;
    }

    private static JsonObject If(JsonObject rule, string how, string what, params string[] values)
    {
        rule[how] = new JsonObject { [what] = Texts(values) };
        return rule;
    }

    private static JsonArray Texts(IEnumerable<string> texts) => new([.. texts.Select(text => (JsonNode)text)]);
}
