using System.ComponentModel;
using System.Diagnostics;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>The OCI runtime's program, and short commands to it.</summary>
internal sealed class OciRuntime
{
    private const string Unified = "/sys/fs/cgroup/unified";

    private static readonly TimeSpan s_askTimeout = TimeSpan.FromSeconds(30);

    private readonly Lock _asking = new();
    private (DateTime Written, RuntimeFeatures Features)? _known;

    private OciRuntime(string path, string root)
    {
        Path = path;
        Root = root;
        IsCrun = System.IO.Path.GetFileName(path).StartsWith("crun", StringComparison.Ordinal);
    }

    /// <summary>Full path of the program.</summary>
    public string Path { get; }

    /// <summary>The folder of its own state.</summary>
    public string Root { get; }

    public bool IsCrun { get; }

    public Confinement.CompiledFilters Filters { get; } = new();

    /// <summary>When its file was last changed.</summary>
    public DateTime Written => File.GetLastWriteTimeUtc(File.Exists(Path) ? File.ResolveLinkTarget(Path, true)?.FullName ?? Path : Path);

    /// <summary>
    /// Whether the host has a version 2 hierarchy with controllers beside version 1. crun refuses to work there, and where that would be it makes folders, which systemd
    /// allows nobody: so it is not to see that hierarchy.
    /// </summary>
    public static bool MustNotSeeUnified { get; } = Directory.Exists("/sys/fs/cgroup/memory")
        && File.Exists("/sys/fs/cgroup/unified/cgroup.controllers") && File.ReadAllText("/sys/fs/cgroup/unified/cgroup.controllers").Trim().Length > 0;

    /// <summary>Finds the runtime.</summary>
    /// <exception cref="ContainerException">There is none.</exception>
    public static OciRuntime Find(ContainerEngineOptions options)
    {
        var path = options.RuntimePath ?? Programs.Find("crun") ?? Programs.Find("runc")
            ?? throw new ContainerException("no container runtime: neither crun nor runc is on PATH; install the Debian package crun (or runc)");
        return new OciRuntime(path, RootFolder(options));
    }

    /// <summary>Where the runtime keeps its own state of containers.</summary>
    public static string RootFolder(ContainerEngineOptions options) => System.IO.Path.Combine(options.RunFolder, "runtime");

    /// <summary>What stands before every command.</summary>
    public static IReadOnlyList<string> GlobalArguments(string path, string root) =>
        System.IO.Path.GetFileName(path).StartsWith("crun", StringComparison.Ordinal) ? ["--root", root, "--cgroup-manager=cgroupfs"] : ["--root", root];

    /// <summary>What the runtime supports. It is asked again when its file has changed. Blocks.</summary>
    /// <exception cref="ContainerException">It cannot be run, or does not answer.</exception>
    public RuntimeFeatures Features()
    {
        lock (_asking)
        {
            var written = Written;
            if (_known?.Written != written)
            {
                _known = (written, RuntimeFeatures.Parse(Ask("--version", isRequired: true), Ask("features", isRequired: false)));
            }

            return _known.Value.Features;
        }
    }

    /// <summary>Starts a command of the runtime with its standard streams piped, and with an OOM score if one is given.</summary>
    public Task<RuntimeProcess> StartAsync(IEnumerable<string> arguments, long? oomScore = null, FileDescriptor? sink = null)
    {
        string[] scoring = oomScore is { } score ? OomScore.CommandPrefix(score) : [];
        string[] command = [.. scoring, Path, .. GlobalArguments(Path, Root), .. arguments];
        return RuntimeProcess.StartAsync(command, MustNotSeeUnified ? Hide : null, sink);

        static void Hide()
        {
            if (unshare(CLONE_NEWNS) != 0)
            {
                LinuxException.ThrowLast("make a mount namespace");
            }

            MountTable.SetPropagation("/", MS_SLAVE);
            HideUnified();
        }
    }

    /// <summary>For a thread with a mount namespace of its own. See <see cref="MustNotSeeUnified"/>.</summary>
    public static void HideUnified()
    {
        MountTable.Unmount(Unified);
        MountTable.Mount("cgroup", Unified, "tmpfs");
    }

    /// <summary>Runs a command of the runtime to its end: exit code and what it wrote.</summary>
    public async Task<(int ExitCode, string Output)> RunAsync(IEnumerable<string> arguments, CancellationToken cancellationToken)
    {
        using var process = await StartAsync(arguments);
        await process.Input.DisposeAsync();
        var texts = await Task.WhenAll(
            RuntimeProcess.ReadAllAsync(process.Output, cancellationToken), RuntimeProcess.ReadAllAsync(process.Error, cancellationToken));
        return (await process.Exit.WaitAsync(cancellationToken), string.Concat(texts));
    }

    /// <summary>The standard output of a command; empty when the runtime does not have an optional one.</summary>
    private string Ask(string command, bool isRequired)
    {
        try
        {
            var start = new ProcessStartInfo(Path, [command]) { RedirectStandardOutput = true, RedirectStandardError = true };
            using var process = Programs.Start(start);

            // Read after its end: the answers are a few KiB, which the pipes hold.
            if (!process.WaitForExit(s_askTimeout))
            {
                process.Kill(entireProcessTree: true);
                throw Broken($"no answer within {s_askTimeout.TotalSeconds} s");
            }

            return process.ExitCode == 0 ? process.StandardOutput.ReadToEnd()
                : isRequired ? throw Broken($"exit code {process.ExitCode}: {process.StandardError.ReadToEnd().Trim()}")
                : "";
        }
        catch (Win32Exception e)
        {
            throw Broken(e.Message);
        }

        ContainerException Broken(string reason) =>
            new(Confinement.SelinuxObstacle.Find(Path) ?? $"the OCI runtime does not work, install it again: {Path} {command}: {reason}");
    }
}
