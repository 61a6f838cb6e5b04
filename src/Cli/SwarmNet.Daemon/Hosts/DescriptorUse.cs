using SwarmNet.Engine.Networks;
using SwarmNet.Linux;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon.Hosts;

/// <summary>Reports a limit of file descriptors that is too low. Published ports stop taking descriptors at half of it.</summary>
internal sealed class DescriptorUse(HostEdge edge)
{
    private const string Source = "file descriptors";

    private bool _wasScarce;

    public void Check()
    {
        var most = DescriptorBudget.Limit;
        var isScarce = FileNodes.List("/proc/self/fd").Count > most * 2 / 5;
        edge.Problems.Set(Source, isScarce ? [Problem(most)] : []);
        if (_wasScarce && !isScarce)
        {
            edge.Ports.Republish();
        }

        _wasScarce = isScarce;
    }

    private static NodeProblem Problem(long limit) => new()
    {
        Kind = NodeProblem.Types.Area.Daemon,
        Subject = Source,
        Text = $"the daemon's limit of {limit} is too low: from half of it on, further published ports are not reserved on the host, "
            + "and may not answer over IPv6",
        Remedy = $"raise it on that node (`prlimit --pid {Environment.ProcessId} --nofile={limit * 4}`), "
            + "and set LimitNOFILE in the daemon's unit",
        IsWarning = true,
    };
}
