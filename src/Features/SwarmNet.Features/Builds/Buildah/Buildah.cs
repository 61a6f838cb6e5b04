using System.Diagnostics;
using System.Text;
using SwarmNet.Engine.Containers;
using SwarmNet.Linux;

namespace SwarmNet.Features.Builds;

/// <summary>Runs buildah on its own storage, in new mount and PID namespaces, so that no mount or process outlives a command.</summary>
/// <param name="storage">The folder of its images, which is the build cache.</param>
/// <param name="work">A folder for temporary files.</param>
internal sealed class Buildah(string storage, string work)
{
    private const int MaxTailChars = 4096;

    // The shell is the namespace's first process, so everything ends with it. Its input closes on cancellation, and if the daemon dies.
    // The script of StepRuntime must also run from a file system that is mounted with noexec.
    private const string Supervisor = """
        exec 3<&0 2>&1
        echo 0 >/proc/self/oom_score_adj
        [ ! -e runtime ] || [ -x runtime ] || { mount --bind runtime runtime && mount -o remount,bind,exec runtime; }
        "$@" 3<&- &
        command=$!
        { read -r _ <&3; kill -KILL $command; } &
        wait $command
        """;

    // The storage has no SELinux label, so a step with one could not read its own files.
    internal const string Settings = """
        [containers]
        base_hosts_file = "none"
        default_sysctls = []
        label = false
        [network]
        network_backend = "netavark"

        """;

    // See OciRuntime.MustNotSeeUnified.
    private const string HideUnified = "umount -l /sys/fs/cgroup/unified && mount -t tmpfs cgroup /sys/fs/cgroup/unified\n";

    /// <summary>Throws <see cref="ApiException"/> that says what to install.</summary>
    public static string Find() => Programs.Find("buildah")
        ?? throw new ApiException(501, "building images needs buildah 1.28 or later on the daemon's host: apt-get install buildah");

    /// <summary>Runs a command to its end.</summary>
    /// <param name="arguments">The command and its arguments.</param>
    /// <param name="output">Gets the output as it comes; may be null.</param>
    /// <param name="cancellationToken">Kills the command with all its processes.</param>
    /// <returns>Null on success, else buildah's error.</returns>
    public async Task<string?> TryRunAsync(string[] arguments, Func<string, Task>? output, CancellationToken cancellationToken)
    {
        await using var process =
            ChildProgram.Start(await PrepareAsync(arguments, cancellationToken), reason => new ApiException(500, reason));
        var (buffer, tail) = (new char[MaxTailChars], "");
        try
        {
            using var kill = cancellationToken.Register(process.Input.Close);
            while (await process.Output.ReadAsync(buffer, CancellationToken.None) is > 0 and var count)
            {
                var text = new string(buffer, 0, count);
                tail = tail[Math.Max(0, tail.Length - MaxTailChars)..] + text;
                await (output?.Invoke(text) ?? Task.CompletedTask);
            }
        }
        finally
        {
            process.Input.Close();
            await process.WaitForExitAsync(CancellationToken.None);
        }

        cancellationToken.ThrowIfCancellationRequested();
        var (code, errors) = await process.EndAsync(cancellationToken);
        return code == 0 ? null
            : tail.LastIndexOf("Error: ", StringComparison.Ordinal) is >= 0 and var at ? tail[(at + "Error: ".Length)..].Trim()
            : $"buildah ended with status {code}: {(errors.Beginning + tail).Trim().Split('\n')[^1]}";
    }

    /// <summary>As <see cref="TryRunAsync"/>, but throws <see cref="ApiException"/> with the error.</summary>
    public async Task RunAsync(string[] arguments, Func<string, Task>? output, CancellationToken cancellationToken)
    {
        if (await TryRunAsync(arguments, output, cancellationToken) is { } error)
        {
            throw new ApiException(500, error);
        }
    }

    private async Task<ProcessStartInfo> PrepareAsync(string[] arguments, CancellationToken cancellationToken)
    {
        // In place of the host's settings for Podman. Steps do not see the host's /etc/hosts.
        var settings = Path.Combine(work, "containers.conf");
        await File.WriteAllTextAsync(settings, Settings, cancellationToken);

        // Later versions refuse to start without netavark, but never call it for a step that joins an existing network.
        if (!File.Exists(Path.Combine(work, "netavark")))
        {
            File.CreateSymbolicLink(Path.Combine(work, "netavark"), "/bin/false");
        }

        var start = new ProcessStartInfo(
            "unshare",
            [
                "--pid", "--fork", "--mount-proc", "sh", "-c", (OciRuntime.MustNotSeeUnified ? HideUnified : "") + Supervisor, "sh",
                Find(), "--root", storage, "--runroot", Path.Combine(work, "run"), "--storage-driver", "overlay",
                "--cgroup-manager", "cgroupfs", .. arguments,
            ])
        {
            WorkingDirectory = work,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            StandardOutputEncoding = Encoding.UTF8,
        };

        // Proxies are for ADD with a URL. The runtime would act on variables such as NOTIFY_SOCKET.
        var dropped = start.Environment.Keys.Where(name => name != "PATH" && !name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase));
        foreach (var name in dropped.ToList())
        {
            start.Environment.Remove(name);
        }

        (start.Environment["HOME"], start.Environment["TMPDIR"], start.Environment["CONTAINERS_CONF"]) = (work, work, settings);
        start.Environment["CONTAINERS_HELPER_BINARY_DIR"] = work;
        return start;
    }
}
