using System.Net;

namespace SwarmNet.Overlay.Paths;

/// <summary>What rounds of probes say about the paths to other hosts. Pure.</summary>
internal sealed class PathStates
{
    // With one probe in the first round and a burst in each other, a link that loses half of all round trips fails once in 130,000 times.
    private const int RoundsToFail = 5;
    private const int RoundsToRecover = 3;
    private const int Burst = 4;

    // How many rounds in a row have contradicted the verdict on a host.
    private readonly Dictionary<IPAddress, int> _doubts = [];
    private readonly HashSet<IPAddress> _unreachable = [];

    public IReadOnlySet<IPAddress> Unreachable => _unreachable;

    /// <summary>The hosts whose verdict may be about to change, which are probed in every round.</summary>
    public IEnumerable<IPAddress> Doubted => _doubts.Keys;

    public int ProbesFor(IPAddress host) => _unreachable.Contains(host) || _doubts.ContainsKey(host) ? Burst : 1;

    /// <summary>Returns whether the verdict has changed.</summary>
    public bool Record(IPAddress host, bool hasAnswered)
    {
        _doubts.Remove(host, out int rounds);
        if (hasAnswered != _unreachable.Contains(host))
        {
            return false;
        }

        if (++rounds < (hasAnswered ? RoundsToRecover : RoundsToFail))
        {
            _doubts[host] = rounds;
            return false;
        }

        return hasAnswered ? _unreachable.Remove(host) : _unreachable.Add(host);
    }

    /// <summary>Returns whether the host was unreachable.</summary>
    public bool Forget(IPAddress host)
    {
        _doubts.Remove(host);
        return _unreachable.Remove(host);
    }

    /// <summary>The backends to drain: at most half of those that serve, and none if no other could take their share.</summary>
    public static HashSet<IPAddress> ChooseDrained(IEnumerable<IPAddress> serving, Predicate<IPAddress> isCutOff)
    {
        List<IPAddress> all = [.. serving.Distinct()];
        List<IPAddress> cutOff = all.FindAll(isCutOff);
        return cutOff.Count == all.Count ? [] : [.. cutOff.Take(all.Count / 2)];
    }
}
