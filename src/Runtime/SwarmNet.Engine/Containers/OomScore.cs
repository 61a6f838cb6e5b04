using System.Globalization;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// OOM score adjustments (proc_pid_oom_score_adj(5)). Children inherit them, so a container would share the daemon's protection: crun
/// before 1.9 takes a score of 0 for none, and no crun sets a score for <c>exec</c>. So the runtime itself is started with the right one.
/// </summary>
internal static class OomScore
{
    private const string SetScore = "echo \"$1\" 2>&- >/proc/self/oom_score_adj; shift; exec \"$@\"";

    /// <summary>Of this process.</summary>
    public static int Own
    {
        get => Read("self") ?? 0;
        set => Write("self", value);
    }

    /// <summary>
    /// The score of a task without one of its own. The kernel counts it in thousandths of the memory, so the task is judged by what it uses
    /// beyond its reservation. It stays above the daemon's, and is never positive.
    /// </summary>
    public static long OfReservation(long reservedBytes, long hostBytes, int daemonScore)
    {
        var share = hostBytes > 0 ? (long)Math.Ceiling(1000.0 * reservedBytes / hostBytes) : 0;
        return Math.Min(0, Math.Max(-share, daemonScore + 1));
    }

    /// <summary>What to put before a command so that it runs with this score; nothing when it would inherit that.</summary>
    public static string[] CommandPrefix(long score) => score == Own ? []
        : ["/bin/sh", "-c", SetScore, "runtime", score.ToString(CultureInfo.InvariantCulture)];

    /// <summary>For a container that an earlier release started: gives its score to the processes that inherited this process's.</summary>
    public static void Repair(string cgroup, long score)
    {
        var inherited = Own;
        if (inherited == 0 || inherited == score)
        {
            return;
        }

        foreach (var pid in CgroupHierarchies.Detect().Open(cgroup).Processes.Select(pid => pid.ToString(CultureInfo.InvariantCulture)))
        {
            if (Read(pid) == inherited)
            {
                Write(pid, score);
            }
        }
    }

    private static int? Read(string process)
    {
        try
        {
            return int.Parse(File.ReadAllText($"/proc/{process}/oom_score_adj"), CultureInfo.InvariantCulture);
        }
        catch (IOException)
        {
            // The process has ended.
            return null;
        }
    }

    private static void Write(string process, long score)
    {
        try
        {
            File.WriteAllText($"/proc/{process}/oom_score_adj", score.ToString(CultureInfo.InvariantCulture));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has ended, or lowering its score takes CAP_SYS_RESOURCE. The runtime reports a score that it cannot set.
        }
    }
}
