using SwarmNet.Protocol;

namespace SwarmNet.Daemon.Hosts;

/// <summary>Looks at what the host does not announce: a few cheap checks, one after the other.</summary>
internal static class HostChecks
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(5);

    /// <summary>Runs them now, and then until the result is disposed.</summary>
    public static ITimer Start(IReadOnlyList<Action> checks, TimeProvider time)
    {
        var gate = new Lock();
        Run();
        return time.CreateTimer(_ => Run(), null, Polling.Delay(s_period, time), s_period);

        void Run()
        {
            lock (gate)
            {
                foreach (var check in checks)
                {
                    try
                    {
                        check();
                    }
                    catch (Exception e) when (e is IOException or UnauthorizedAccessException)
                    {
                        // A container was removed meanwhile, or the disk is full, which the node's conditions show. It is tried again.
                    }
                }
            }
        }
    }
}
