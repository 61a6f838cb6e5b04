using System.Net;
using System.Security.Cryptography;
using System.Text;
using SwarmNet.Floating.Core;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Floating;

/// <summary>Carries out the duties of one address's election. Not thread-safe.</summary>
internal sealed class Candidate : IDisposable
{
    private static readonly TimeSpan s_relayTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_claimTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(10);

    // So long a host whose claim has failed leaves the address to others.
    private static readonly TimeSpan s_failureMemory = TimeSpan.FromMinutes(10);

    private readonly FloatingHostOptions _options;
    private readonly KeyRing _keys;
    private readonly AddressLink _link;
    private readonly Election _election;
    private readonly Action<IPAddress, byte[]> _send;

    // Hosts that count this one among their peers get its heartbeats too, so the lists may differ while they change.
    private readonly Dictionary<ulong, (IPAddress From, TimeSpan At)> _callers = [];
    private (IDisposable Table, TimeSpan Until)? _relay;
    private (Task Call, CancellationTokenSource Ending)? _claim;
    private (string Text, TimeSpan Until, Fitness Fitness)? _failure;
    private (IPAddress From, TimeSpan At)? _wrongKey;
    private TimeSpan? _claimAt;
    private IPAddress? _neighbour;
    private MacAddress? _user;
    private bool _isProbing;

    public Candidate(
        FloatingAddress wanted, FloatingHostOptions options, KeyRing keys, Rtnetlink routes, Action<IPAddress, byte[]> send, TimeSpan now)
    {
        _keys = keys;
        (Wanted, _options, _send, _link) = (wanted, options, send, new AddressLink(wanted.Address, routes, options));
        var host = BitConverter.ToUInt64(SHA256.HashData(Encoding.UTF8.GetBytes($"{wanted.Address} {options.Name}")));
        _election = new Election(host, (uint)Random.Shared.Next(), _link.TryResume(), probes: options.ClaimAsync is null, now);
        Status = new(wanted.Address, _election.Holds, FloatingObstacle.None, "");
    }

    public FloatingAddress Wanted { get; set; }

    public FloatingStatus Status { get; private set; }

    public bool Holds => _election.Holds;

    public TimeSpan Due => _election.Due;

    /// <summary>False unless the packet has a valid signature.</summary>
    public bool Hear(ReadOnlySpan<byte> packet, IPAddress from, TimeSpan now)
    {
        if (_keys.Verify(packet, now) is not { } heartbeat)
        {
            NoteWrongKey(from, now);
            return false;
        }

        if (_election.Hear(heartbeat, now))
        {
            _callers[heartbeat.Host] = (from, now);
        }

        return true;
    }

    /// <summary>A failure of the kernel makes the host unable for a while, so that another takes the address.</summary>
    public void Step(Fitness most, TimeSpan now)
    {
        var (obstacle, problem) = (FloatingObstacle.None, "");
        _failure = _failure?.Until > now ? _failure : null;
        try
        {
            (obstacle, problem) = _link.Check(Holds);
            FollowClaim(now);
            if (_isProbing && obstacle == FloatingObstacle.None && _link.FindAnswer() is { } user)
            {
                (_user, _isProbing) = (user, false);
                _election.Answered(now);
            }

            var stated = (Holds ? Wanted.FitnessAsHolder : null) ?? Wanted.Fitness;
            Fitness[] limits = [most, stated, _failure?.Fitness ?? most, obstacle == FloatingObstacle.None ? most : Fitness.Unable];
            Do(_election.Step(limits.Min(), now), now);
        }
        catch (IOException e)
        {
            // If the address cannot be removed, its lease ends.
            _failure = (e.Message, now + s_retry, Fitness.Unable);
            _election.Step(Fitness.Unable, now);
            Send(_election.Said, now);
        }

        (obstacle, problem) = _failure is { } failure ? (FloatingObstacle.Failure, failure.Text)
            : obstacle == FloatingObstacle.None ? FindConflict(now)
            : (obstacle, problem);
        Status = new(Wanted.Address, _election.IsReady, obstacle, problem);
    }

    /// <summary>Ends the run. The kernel keeps a held address for <paramref name="lease"/>, which may be zero.</summary>
    public void Stop(TimeSpan lease, TimeSpan now)
    {
        try
        {
            if (Holds)
            {
                (lease > TimeSpan.Zero ? () => _link.Renew(lease) : (Action)_link.Drop)();
            }

            // No later heartbeat makes up for a lost one.
            var farewell = _election.Farewell(lease);
            Enumerable.Range(0, 3).ToList().ForEach(_ => Send(farewell, now));
        }
        catch (IOException)
        {
            // The short lease ends, and the others take over as after a crash.
        }
    }

    public void Dispose()
    {
        EndClaim();
        EndRelay();
    }

    /// <summary>A wrong key is named before an address in use, because it makes the holder look like a foreign machine.</summary>
    private (FloatingObstacle, string) FindConflict(TimeSpan now)
    {
        if (_wrongKey is var (peer, at) && now - at < Election.Lease)
        {
            return (FloatingObstacle.WrongKey, $"the peer {peer} signs its heartbeats with another key");
        }

        if (_election.IsInUse)
        {
            return (FloatingObstacle.InUse, $"the machine {_user} answers for it");
        }

        if (_election.Namesake is { } namesake && _callers.TryGetValue(namesake, out var caller))
        {
            return (FloatingObstacle.DuplicateName, $"the peer {caller.From} is also named {_options.Name}");
        }

        return (FloatingObstacle.None, "");
    }

    /// <summary>Anybody can send such a packet, so it only changes the status. A peer that changes keys also sends valid ones.</summary>
    private void NoteWrongKey(IPAddress from, TimeSpan now)
    {
        var namesAnother = _wrongKey is var (peer, at) && !peer.Equals(from) && now - at < Election.Lease;
        if (!namesAnother && Wanted.Peers.Contains(from) && !_callers.Values.Any(caller => caller.From.Equals(from)))
        {
            _wrongKey = (from, now);
        }
    }

    private void Do(Duties duties, TimeSpan now)
    {
        if (!Holds || _relay?.Until <= now)
        {
            EndRelay();
        }

        if (duties.HasFlag(Duties.Drop))
        {
            _neighbour = null;
            _link.Drop();
        }

        _isProbing = !Holds && (duties.HasFlag(Duties.Probe) || (_isProbing && _election.IsProbing));
        if (duties.HasFlag(Duties.Probe))
        {
            _link.Probe();
        }

        if (duties.HasFlag(Duties.Relay))
        {
            Relay(now);
        }

        if (duties.HasFlag(Duties.Renew))
        {
            _link.Renew(Election.Lease);
            _neighbour ??= _link.FindNeighbourAddress();
        }

        _claimAt = !Holds ? null : duties.HasFlag(Duties.Claim) ? now : _claimAt;
        FollowClaim(now);
        if (duties.HasFlag(Duties.Announce))
        {
            _link.Announce();
        }

        if (duties.HasFlag(Duties.Send))
        {
            Send(_election.Said with { Neighbour = _neighbour }, now);
        }
    }

    private void Relay(TimeSpan now)
    {
        try
        {
            if (_election.Predecessor?.Neighbour is { } predecessor)
            {
                _relay = (HandoverRelay.Open(Wanted.Address, _link.Index, predecessor, _options.Namespace), now + s_relayTime);
            }
        }
        catch (IOException e)
        {
            _failure = ($"the connections that were open at the handover are lost: {e.Message}", now + s_relayTime, Fitness.Willing);
        }
    }

    /// <summary>Only one call runs at a time. After a failure, a fitter host takes over, or else this one tries again.</summary>
    private void FollowClaim(TimeSpan now)
    {
        if (Holds && _claim is ({ IsCompleted: true } call, _))
        {
            var cause = call.IsCanceled ? $"it took more than {s_claimTimeout.TotalSeconds} s" : call.Exception?.InnerException?.Message;
            _failure = cause is null ? null : ($"its claim has failed: {cause}", now + s_failureMemory, Fitness.LastResort);
            _claimAt = cause is null ? _claimAt : now + s_retry;
            _election.IsReady |= cause is null;
            EndClaim();
        }

        if (!Holds)
        {
            EndClaim();
        }
        else if (_claimAt <= now && _claim is null)
        {
            _claimAt = null;
            _election.IsReady |= _options.ClaimAsync is null;
            if (_options.ClaimAsync is { } claim)
            {
                var ending = new CancellationTokenSource(s_claimTimeout);
                var (address, token) = (Wanted.Address, ending.Token);
                _claim = (Task.Run(() => claim(address, token), token).WaitAsync(token), ending);
            }
        }
    }

    private void EndClaim()
    {
        _claim?.Ending.Cancel();
        _claim?.Ending.Dispose();
        _claim = null;
    }

    private void EndRelay()
    {
        _relay?.Table.Dispose();
        _relay = null;
    }

    private void Send(Heartbeat heartbeat, TimeSpan now)
    {
        _callers.Where(caller => now - caller.Value.At > Election.Lease).ToList().ForEach(caller => _callers.Remove(caller.Key));
        foreach (var packet in _keys.Sign(heartbeat, Wanted.Address, now))
        {
            foreach (var peer in Wanted.Peers.Union(_callers.Values.Select(caller => caller.From)))
            {
                _send(peer, packet);
            }
        }
    }
}
