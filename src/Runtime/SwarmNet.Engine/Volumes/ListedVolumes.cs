using SwarmNet.Linux;

namespace SwarmNet.Engine.Volumes;

/// <summary>The records of the last list of volumes. One whose file has not changed is not read again. Thread-safe.</summary>
internal sealed class ListedVolumes
{
    // The kernel's times of files advance in ticks, so a file that has just changed can change again unnoticed.
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(20);

    private volatile Dictionary<string, ((ulong Inode, DateTime Changed) File, VolumeRecord Record)> _known = [];

    public List<VolumeRecord> Read(IEnumerable<string> names, Func<string, string> fileOf, Func<string, VolumeRecord?> read)
    {
        var (known, settled) = (_known, DateTime.UtcNow - s_tick);
        Dictionary<string, ((ulong, DateTime), VolumeRecord)> next = [];
        List<VolumeRecord> records = [];
        foreach (var name in names)
        {
            var file = IdentityOf(fileOf(name));
            if ((known.TryGetValue(name, out var entry) && entry.File == file ? entry.Record : read(name)) is { } record)
            {
                records.Add(record);
                if (file?.Changed < settled)
                {
                    next[name] = (file.Value, record);
                }
            }
        }

        _known = next;
        return records;
    }

    private static (ulong Inode, DateTime Changed)? IdentityOf(string path) => FileNodes.TryGetStatus(path) is { } status
        ? (status.stx_ino, DateTime.UnixEpoch.AddSeconds(status.stx_ctime.tv_sec).AddTicks(status.stx_ctime.tv_nsec / 100))
        : null;
}
