using SwarmNet.Engine;
using SwarmNet.Engine.Containers;

namespace SwarmNet.Features.Conditions;

/// <summary>Notices when the disk of the node's state is full, and when it has room again.</summary>
/// <param name="folder">The state folder.</param>
/// <param name="isFailing">Whether writes fail, which a quota or a read-only file system can cause on a disk with room.</param>
/// <param name="changed">Gets the problem, or an empty text at its end.</param>
internal sealed class DiskWatch(string folder, Func<bool> isFailing, Action<string> changed)
{
    private const long LeastFreeBytes = 16 << 20;
    private const long LeastFreeInodes = 1000;

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(3);

    private string _problem = "";

    /// <summary>Lists the containers whose logs are on that disk.</summary>
    public Func<IEnumerable<ContainerRecord>> Containers { get; init; } = () => [];

    /// <summary>A disk that is full needs twice the room to recover, so the condition does not flap.</summary>
    /// <remarks>Reserved blocks are no room: ext4 keeps some even from root, and most servers do not run as root.</remarks>
    public static bool IsFull(DiskSpace disk, bool wasFull) =>
        disk.AvailableBytes < Math.Min(LeastFreeBytes, disk.TotalBytes / 20) * (wasFull ? 2 : 1);

    /// <summary>As <see cref="IsFull"/>, for inodes. A file system without a fixed number of them never lacks any.</summary>
    public static bool LacksInodes(long free, long total, bool wasFull) =>
        total > 0 && free < Math.Min(LeastFreeInodes, total / 20) * (wasFull ? 2 : 1);

    /// <summary>Looks now, and then until the result is disposed.</summary>
    public ITimer Start(TimeProvider time)
    {
        Look();
        return time.CreateTimer(_ => Look(), null, Polling.Delay(s_period, time), s_period);
    }

    private void Look()
    {
        var (cause, remedy) = FindCause(wasFull: _problem.Length > 0);
        remedy ??= "make room there, such as with `swarm image prune`";
        var problem = cause is null ? "" : $"the disk of {folder} {cause}; {remedy}";
        if (Interlocked.Exchange(ref _problem, problem) != problem)
        {
            changed(problem);
        }
    }

    private (string? Cause, string? Remedy) FindCause(bool wasFull)
    {
        const string Full = "is full or cannot be written";
        try
        {
            var disk = DiskSpace.Of(folder);
            if (LacksInodes(disk.FreeInodes, disk.TotalInodes, wasFull))
            {
                return ("has run out of inodes", null);
            }

            if (IsFull(disk, wasFull))
            {
                return (Full, LargeLog.RemedyFor(Containers(), disk.TotalBytes));
            }

            return (isFailing() ? Full : null, null);
        }
        catch (IOException)
        {
            return (Full, null);
        }
    }
}
