using System.Net;

namespace SwarmNet.Dns;

/// <summary>
/// Reads a resolv.conf when it is needed, as the C library does. Unlike a watch that sees every kind of change (renames, links anywhere in the path, bind mounts)
/// and takes no thread. Thread-safe.
/// </summary>
internal sealed class ResolvConfFollower(string path, TimeProvider time)
{
    private long _lastRead = time.GetTimestamp();

    /// <summary><see cref="Read"/> for one caller a second; null for the others.</summary>
    public IReadOnlyList<IPEndPoint>? ReadIfDue()
    {
        var (last, now) = (Volatile.Read(ref _lastRead), time.GetTimestamp());
        return now - last >= time.TimestampFrequency && Interlocked.CompareExchange(ref _lastRead, now, last) == last ? Read() : null;
    }

    /// <summary>Null when it cannot be read or names no server, as in the middle of being written.</summary>
    public IReadOnlyList<IPEndPoint>? Read()
    {
        try
        {
            return ResolvConf.Parse(File.ReadAllText(path)).Upstreams is { Count: > 0 } servers ? servers : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
