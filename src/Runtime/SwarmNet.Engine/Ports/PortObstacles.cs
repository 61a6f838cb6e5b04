using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Engine.Ports;

/// <summary>What other programs have of the claimed ports. A port is probed only while it is not ours. Not thread-safe.</summary>
internal sealed class PortObstacles(IPortKernel kernel)
{
    private HashSet<GuardedPort> _ours = [];
    private HashSet<GuardedPort> _seenFree = [];
    private Dictionary<GuardedPort, PortObstacle> _known = [];

    public bool Any => _known.Count > 0;

    /// <summary>Resolves the claims with what is known, and probes the ports that are new.</summary>
    public List<PortClaim> Resolve(IEnumerable<PortClaim> claims)
    {
        var (probe, before) = (kernel.NewProbe(), _known);
        _known = [];
        return PortTable.Resolve(claims, port =>
            !_ours.Contains(port) && (_known.GetValueOrDefault(port) ?? before.GetValueOrDefault(port) ?? probe(port, null)) is { } found
                ? _known[port] = found
                : null);
    }

    /// <summary>These claims are in force. The active ones hold their ports with a socket.</summary>
    public void Published(IEnumerable<PortClaim> claims) =>
        _ours = [.. claims.Where(claim => claim.State == ClaimState.Active).Select(claim => claim.Key)];

    /// <summary>
    /// Probes the taken ports again, and tells whether anything has changed. A port must be free twice in a row, so that a program which
    /// restarts keeps its own.
    /// </summary>
    public bool Refresh()
    {
        var (probe, wereFree, hasChanged) = (kernel.NewProbe(), _seenFree, false);
        _seenFree = [];
        foreach (var (port, known) in _known.ToList())
        {
            if (probe(port, known) is { } found)
            {
                hasChanged |= found != known;
                _known[port] = found;
            }
            else if (wereFree.Contains(port))
            {
                hasChanged |= _known.Remove(port);
            }
            else
            {
                _seenFree.Add(port);
            }
        }

        return hasChanged;
    }
}
