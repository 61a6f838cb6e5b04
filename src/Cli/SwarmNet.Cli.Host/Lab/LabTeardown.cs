using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cli.Lab;

/// <summary>Removes everything of a lab, whatever state a crash left it in, and nothing of another.</summary>
internal static class LabTeardown
{
    // On a small machine, the kernel takes long to end a thousand containers.
    private const int PatienceMs = 120_000;

    public static async Task DownAsync(LabPaths paths)
    {
        // From here on a command that is starting a host finds that its lab has ended, and ends that host itself.
        LabState.Forget(paths);
        var deadline = Environment.TickCount64 + PatienceMs;
        while (LabProcesses.Find(paths) is { Count: > 0 } found)
        {
            if (Environment.TickCount64 > deadline)
            {
                throw new LabException($"lab \"{paths.Lab}\" does not end: new processes appear in it, the last one is {found[^1].Pid}");
            }

            // All at once, or the remaining hosts would take over the tasks of each one that ends.
            foreach (var process in found)
            {
                process.Signal(SIGKILL);
            }

            foreach (var process in found)
            {
                await KillAndWaitAsync(process, paths.CgroupParent).ConfigureAwait(false);
            }
        }

        await CgroupHierarchies.Detect().Open(paths.CgroupParent)
            .KillAndRemoveAsync(TimeSpan.FromMilliseconds(PatienceMs), TimeProvider.System).ConfigureAwait(false);
        MountTable.UnmountBelow(paths.Folder);
        if (Directory.Exists(paths.Folder))
        {
            FileTree.Remove(paths.Folder);
        }
    }

    /// <summary>Ends a process; with a host's first one the kernel ends everything in its process namespace.</summary>
    /// <param name="mark">The process.</param>
    /// <param name="cgroup">The containers that end with it. It would wait for ever for one that is frozen.</param>
    public static async Task KillAndWaitAsync(ProcessMark mark, string? cgroup = null)
    {
        mark.Signal(SIGKILL);
        var deadline = Environment.TickCount64 + PatienceMs;
        while (mark.IsAlive)
        {
            if (Environment.TickCount64 > deadline)
            {
                throw new LabException($"process {mark.Pid} does not end");
            }

            await Task.Delay(10).ConfigureAwait(false);
            (cgroup is null ? null : CgroupHierarchies.Detect().Open(cgroup))?.Kill();
        }
    }
}
