using SwarmNet.Protocol;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// Records the kernel's kills for memory and publishes the event <c>oom</c>, also when the container outlives the victim. It polls one
/// counter of the host, and reads the containers' cgroups only after that has changed.
/// </summary>
internal sealed class OomWatch : IDisposable
{
    /// <summary>The shim leaves a file with this prefix and the final count, because the cgroup goes with the container.</summary>
    public const string CountPrefix = "oom-";

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly ContainerTable _containers;
    private readonly ITimer _timer;
    private long _hostKills;
    private bool _isDisposed;

    public OomWatch(ContainerTable containers, TimeProvider time)
    {
        _containers = containers;
        _timer = time.CreateTimer(_ => TryLook(), null, Polling.Delay(s_period, time), s_period);
    }

    /// <summary>Takes the count of a container that has ended after a kill.</summary>
    public void RecordEnd(Container container)
    {
        var kills = FinalCount(container);
        lock (_lock)
        {
            Record(container, kills, wasBelowLimit: File.Exists(Path.Combine(container.IoFolder, "below-limit")));
        }
    }

    public void Dispose()
    {
        _timer.Dispose();
        lock (_lock)
        {
            _isDisposed = true;
        }
    }

    /// <summary>At least 1. The shims of earlier releases leave no count, and the container's end must be recorded in any case.</summary>
    private static long FinalCount(Container container)
    {
        try
        {
            return Directory.EnumerateFiles(container.IoFolder, CountPrefix + "*")
                .Select(file => long.TryParse(Path.GetFileName(file)[CountPrefix.Length..], out var count) ? count : 1).FirstOrDefault(1);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return 1;
        }
    }

    private void TryLook()
    {
        try
        {
            Look();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next kill, or the container's end, brings the count up to date.
        }
    }

    private void Look()
    {
        lock (_lock)
        {
            var before = _hostKills;
            _hostKills = Cgroups.OomKillsIn("/proc/vmstat");
            if (_isDisposed || _hostKills == before)
            {
                return;
            }

            foreach (var container in _containers.All.Where(container => container.IsRunning))
            {
                if (Cgroups.OomKills(container.File.Cgroup) is > 0 and var kills)
                {
                    Record(container, kills, Cgroups.StayedBelowMemoryLimit(container.File.Cgroup));
                }
            }
        }
    }

    private void Record(Container container, long kills, bool wasBelowLimit)
    {
        if (kills > container.File.OomKills)
        {
            container.Note(file => file with { OomKills = kills, IsOutOfMemory = true, WasBelowMemoryLimit = wasBelowLimit });
            _containers.Publish("oom", container);
            container.TellOomKill();
        }
    }
}
