using System.Globalization;
using System.Text;
using SwarmNet.Linux;
using Tmds.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers.Shim;

/// <summary>
/// The small process beside each container, which outlives the daemon: it mounts the root file system in a mount namespace of its own, has the OCI runtime start the
/// container, copies what that writes into files, passes on what it is to read, and writes its exit code down. Mounts vanish with it.
/// </summary>
/// <remarks>One thread and system calls, no threads of the pool and no sockets of .NET: that keeps it at a megabyte.</remarks>
public static unsafe class ContainerShim
{
    /// <summary>What starts this program again. Of <c>dotnet program.dll</c> the process's own file is the runtime's.</summary>
    public static IReadOnlyList<string> ThisProgram => Path.GetFileName(Environment.ProcessPath) == "dotnet"
        ? [Environment.ProcessPath!, Environment.GetCommandLineArgs()[0]]
        : [Environment.ProcessPath!];

    /// <summary>True for the command line that <see cref="ContainerEngine"/> starts shims with: the program must then call <see cref="Run"/>, and do nothing else.</summary>
    public static bool IsAsked(IReadOnlyList<string> arguments) => arguments.Count > 0 && arguments[0] == ShimOrder.Word;

    /// <summary>Is a shim until its container has ended. To be called on the process's first thread.</summary>
    /// <returns>The process's exit code.</returns>
    public static int Run(IReadOnlyList<string> arguments)
    {
        var order = ShimOrder.Parse(arguments);
        using var input = new ShimInput();
        if (!input.AwaitOrder())
        {
            return 0;
        }

        order = order with { NetworkNamespace = input.NetworkNamespace };
        var io = Path.Combine(order.Folder, "io");
        LeaveTerminal(Path.Combine(io, ShimOrder.LogName));
        try
        {
            // One shim for each start, ever: a daemon that died while starting it may try again.
            new FileStream(Path.Combine(io, "lock"), FileMode.CreateNew).Dispose();
        }
        catch (IOException)
        {
            return 0;
        }

        WriteWhole(io, "shim", File.ReadAllText("/proc/self/stat"));
        int exitCode;
        try
        {
            // Room for the exit code, in case the disk is full by then.
            File.WriteAllText(Path.Combine(io, "exit.new"), "   ");
            JoinScope(Cgroups.ScopeOf(order.Cgroup));
            MountRoot(order);
            _ = signal(SIGTERM, SIG_IGN);
            exitCode = new ShimRun(order, io, input).Run();
        }
        catch (OperationCanceledException)
        {
            return 0;
        }
        catch (Exception e) when (e is LinuxException or IOException or UnauthorizedAccessException)
        {
            WriteWhole(io, "failure", e is ShimException ? e.Message : $"preparing the container failed: {e.Message}");
            exitCode = 125;
        }

        using (var file = File.OpenHandle(Path.Combine(io, "exit.new"), FileMode.OpenOrCreate, FileAccess.Write))
        {
            RandomAccess.Write(file, Encoding.ASCII.GetBytes(exitCode.ToString(CultureInfo.InvariantCulture)), 0);
        }

        File.Move(Path.Combine(io, "exit.new"), Path.Combine(io, "exit"), overwrite: true);
        return 0;
    }

    /// <summary>Nobody finds half a file.</summary>
    internal static void WriteWhole(string folder, string name, string text) =>
        Container.Write(Path.Combine(folder, name), Encoding.UTF8.GetBytes(text));

    /// <summary>
    /// In a session of its own, deaf to what ends a daemon; what the runtime of .NET may still have to say goes to a file. Until everything is mounted SIGTERM ends it: a server
    /// that does not answer may hold it for minutes.
    /// </summary>
    private static void LeaveTerminal(string log)
    {
        _ = setsid();
        foreach (var ignored in (ReadOnlySpan<int>)[SIGHUP, SIGINT, SIGPIPE])
        {
            _ = signal(ignored, SIG_IGN);
        }

        _ = signal(SIGTERM, SIG_DFL);

        // Processes of the container whose parent ends become this one's, whose exit codes it then has.
        _ = prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
        using var nothing = FileDescriptor.Open("/dev/null", O_RDWR);
        using CString path = new(log);
        using var said = new FileDescriptor(open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0x180)).OrThrow($"open {log}");
        _ = dup2(nothing.Number, 0);
        _ = dup2(said.Number, 1);
        _ = dup2(said.Number, 2);
    }

    /// <summary>In version 2 a group has either processes or groups with limits, such as the container's.</summary>
    private static void JoinScope(string scope)
    {
        if (scope.Length > 0 && Cgroups.IsVersion2)
        {
            var group = $"/sys/fs/cgroup{scope}/shim";
            Directory.CreateDirectory(group);
            File.WriteAllText(group + "/cgroup.procs", Environment.ProcessId.ToString(CultureInfo.InvariantCulture));
        }
    }

    private static void MountRoot(ShimOrder order)
    {
        if (unshare(CLONE_NEWNS) != 0)
        {
            LinuxException.ThrowLast("make a mount namespace");
        }

        var clones = ClonedMounts.Take(order.Folder);
        MountTable.SetPropagation("/", MS_SLAVE);
        if (OciRuntime.MustNotSeeUnified)
        {
            OciRuntime.HideUnified();
        }

        DropOtherNetworks(order);

        Directory.SetCurrentDirectory(order.Layers);
        try
        {
            OverlayRoot.Mount(Path.Combine(order.Folder, "rootfs"), order.Lower, order.Folder);
        }
        catch (LinuxException e)
        {
            throw new ShimException(e.Errno == Errno.ENODEV
                ? "the kernel has no overlayfs support (CONFIG_OVERLAY_FS): load it with \"modprobe overlay\", or use a kernel that has it"
                : $"mounting the root file system (overlay) failed: {e.Message}");
        }

        AddEngineFiles(Path.Combine(order.Folder, "rootfs"));
        ClonedMounts.Attach(clones);
        VolumeMounts.Mount(order.Folder);
        for (var i = 0; i < order.Subpaths.Count; i += 3)
        {
            BindPart(order.Subpaths[i], order.Subpaths[i + 1], order.Subpaths[i + 2]);
        }
    }

    /// <summary>This mount namespace must not keep the network namespaces of other containers alive.</summary>
    private static void DropOtherNetworks(ShimOrder order)
    {
        var run = Path.GetDirectoryName(order.RuntimeRoot) + "/";
        foreach (var mount in MountTable.List())
        {
            if (mount.Root.StartsWith("net:[", StringComparison.Ordinal) && mount.MountPoint != order.NetworkNamespace && mount.MountPoint.StartsWith(run, StringComparison.Ordinal))
            {
                MountTable.Unmount(mount.MountPoint);
            }
        }
    }

    /// <summary>
    /// Programs look for <c>/.dockerenv</c> to learn that they run in a container, and read their mounts from <c>/etc/mtab</c>.
    /// </summary>
    private static void AddEngineFiles(string rootFolder)
    {
        var (marker, etc) = (rootFolder + "/.dockerenv", rootFolder + "/etc");
        if (FileNodes.TryGetStatus(marker) is null)
        {
            FileNodes.Make(marker, S_IFREG | 0x1ED);
        }

        if (FileNodes.TryGetStatus(etc) is null)
        {
            Directory.CreateDirectory(etc, (UnixFileMode)0x1ED);
        }

        // Nothing runs in it yet, so a folder cannot become a link meanwhile.
        if (S_ISDIR(FileNodes.TryGetStatus(etc)!.Value.stx_mode) && FileNodes.TryGetStatus(etc + "/mtab") is null)
        {
            FileNodes.LinkSymbolically("/proc/mounts", etc + "/mtab");
        }
    }

    /// <summary>What was opened is what is bound, whatever a container does to the path meanwhile.</summary>
    private static void BindPart(string target, string volume, string path)
    {
        Directory.SetCurrentDirectory(volume);
        using CString name = new("./" + path);
        using var part = new FileDescriptor(open(name, O_PATH | O_CLOEXEC));
        if (part.Number < 0)
        {
            throw new ShimException($"cannot access path {path}: no such file or directory: the volume has no folder {path}");
        }

        var opened = $"/proc/self/fd/{part.Number}";
        if (!(new FileInfo(opened).LinkTarget + "/").StartsWith(Directory.GetCurrentDirectory() + "/", StringComparison.Ordinal))
        {
            throw new ShimException($"path concatenation escapes the base directory: the subpath {path} leads out of its volume");
        }

        ClonedMounts.MakeMountPoint(target, isFolder: Directory.Exists(opened));
        MountTable.Bind(opened, target, recursive: true);
    }
}

/// <summary>Why a container could not be started, in a sentence that is complete.</summary>
internal sealed class ShimException(string message) : IOException(message);
