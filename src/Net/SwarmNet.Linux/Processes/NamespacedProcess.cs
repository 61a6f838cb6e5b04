using System.Collections;
using System.Runtime.InteropServices;
using System.Text;
using Tmds.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>
/// A child process started in other namespaces. A thread made for the purpose enters them, starts the program by posix_spawn(3) and
/// ends; neither the process nor the thread pool ever sees them. The end is awaited and reaped by pidfd.
/// </summary>
[SupportedOSPlatform("linux")]
public sealed class NamespacedProcess : IDisposable
{
    private readonly PidFd _handle;

    private NamespacedProcess(PidFd handle) => _handle = handle;

    /// <summary>The process number, as our pid namespace counts.</summary>
    public int Pid => _handle.Pid;

    /// <summary>The pidfd, for signals; owned by this object.</summary>
    public PidFd Handle => _handle;

    /// <summary>Starts the program. Throws <see cref="LinuxException"/> with the step that failed.</summary>
    public static async Task<NamespacedProcess> StartAsync(NamespacedProcessOptions options)
    {
        // Everything that is managed work happens here, before the thread enters anything.
        using var arguments = new NativeStrings([options.FileName, .. options.Arguments]);
        using var environment = new NativeStrings(EnvironmentOf(options));
        byte[]? folder = options.WorkingDirectory is null ? null : Encoding.UTF8.GetBytes(options.WorkingDirectory + '\0');
        return new NamespacedProcess(await NamespaceThread.Shared.RunApartAsync(
            "spawn",
            () =>
            {
                EnterAll(options);
                options.BeforeStart?.Invoke();
                return Spawn(options, arguments, environment, folder);
            },
            PidFd.Open));
    }

    /// <summary>
    /// Starts the program from the calling thread, in that thread's namespaces; its number. Nobody reaps it but the caller (waitpid(2)). Throws
    /// <see cref="LinuxException"/>.
    /// </summary>
    public static int StartHere(NamespacedProcessOptions options)
    {
        using var arguments = new NativeStrings([options.FileName, .. options.Arguments]);
        using var environment = new NativeStrings(EnvironmentOf(options));
        return Spawn(options, arguments, environment, folder: null);
    }

    /// <summary>Sends a signal; false when it has ended already.</summary>
    public bool SendSignal(int signal) => _handle.SendSignal(signal);

    /// <summary>Completes when it has ended. Cancelling ends this wait, not the process.</summary>
    public Task<ProcessExit> WaitForExitAsync(CancellationToken cancellationToken = default) => _handle.WaitForExitAsync(cancellationToken);

    /// <summary>Lets go of the process, which goes on running.</summary>
    public void Dispose() => _handle.Dispose();

    private static void EnterAll(NamespacedProcessOptions options)
    {
        bool mount = (options.Unshare & CLONE_NEWNS) != 0;
        for (int i = 0; i < options.Enter.Count; i++)
        {
            mount |= (options.Enter[i].Type & CLONE_NEWNS) != 0;
        }

        // Threads share root and working folder, and a mount namespace can only be changed by a thread that has its own.
        if (mount && unshare(CLONE_FS) != 0)
        {
            LinuxException.ThrowLast("unshare CLONE_FS");
        }

        for (int i = 0; i < options.Enter.Count; i++)
        {
            using BorrowedFd ns = new(options.Enter[i].Descriptor);
            if (setns(ns, options.Enter[i].Type) != 0)
            {
                LinuxException.ThrowLast($"setns 0x{options.Enter[i].Type:x}");
            }
        }

        if (options.Unshare != 0 && unshare(options.Unshare) != 0)
        {
            LinuxException.ThrowLast($"unshare 0x{options.Unshare:x}");
        }

        if ((options.Unshare & CLONE_NEWNS) != 0)
        {
            MountTable.SetPropagation("/", MS_PRIVATE);
        }
    }

    private static unsafe int Spawn(NamespacedProcessOptions options, NativeStrings arguments, NativeStrings environment, byte[]? folder)
    {
        void* actions = stackalloc byte[sizeof_posix_spawn_block];
        void* attributes = stackalloc byte[sizeof_posix_spawn_block];
        sigset_t signals;
        Check(posix_spawn_file_actions_init(actions), options);
        Check(posix_spawnattr_init(attributes), options);
        try
        {
            Redirect(actions, options.StandardInput, 0, options);
            Redirect(actions, options.StandardOutput, 1, options);
            Redirect(actions, options.StandardError, 2, options);
            fixed (byte* path = folder)
            {
                if (path is not null)
                {
                    Check(posix_spawn_file_actions_addchdir_np(actions, path), options);
                }
            }

            // The runtime ignores or handles signals that the program expects at their defaults.
            const short Flags = POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK;
            short flags = options.NewSession ? (short)(Flags | POSIX_SPAWN_SETSID) : Flags;
            Check(posix_spawnattr_setflags(attributes, flags), options);
            _ = sigemptyset(&signals);
            Check(posix_spawnattr_setsigmask(attributes, &signals), options);
            _ = sigfillset(&signals);
            Check(posix_spawnattr_setsigdefault(attributes, &signals), options);
            int pid;
            Check(posix_spawnp(&pid, arguments.Pointer[0], actions, attributes, arguments.Pointer, environment.Pointer), options);
            return pid;
        }
        finally
        {
            _ = posix_spawnattr_destroy(attributes);
            _ = posix_spawn_file_actions_destroy(actions);
            GC.KeepAlive(options);
        }
    }

    private static unsafe void Redirect(void* actions, SafeHandle? handle, int target, NamespacedProcessOptions options)
    {
        if (handle is not null)
        {
            ObjectDisposedException.ThrowIf(handle.IsClosed, handle);
            Check(posix_spawn_file_actions_adddup2(actions, (int)handle.DangerousGetHandle(), target), options);
        }
    }

    // These calls return the error number.
    private static void Check(int error, NamespacedProcessOptions options)
    {
        if (error != 0)
        {
            throw new LinuxException($"start {options.FileName}", (Errno)error);
        }
    }

    private static List<string> EnvironmentOf(NamespacedProcessOptions options)
    {
        var environment = new List<string>();
        if (options.Environment is not null)
        {
            environment.AddRange(options.Environment.Select(static pair => $"{pair.Key}={pair.Value}"));
        }
        else
        {
            foreach (DictionaryEntry pair in Environment.GetEnvironmentVariables())
            {
                environment.Add($"{pair.Key}={pair.Value}");
            }
        }

        return environment;
    }
}
