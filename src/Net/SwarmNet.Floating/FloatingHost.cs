using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Floating.Core;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Floating;

/// <summary>
/// This host's part in sharing floating addresses with a few others. It has a thread of its own, so that a busy thread pool cannot
/// cost it an address. Thread-safe.
/// </summary>
public sealed class FloatingHost : IDisposable
{
    /// <summary>Most other hosts for one address.</summary>
    public const int MaxPeers = Election.MaxPeers;

    // A flood of packets must not keep the leases from being renewed.
    private const int MaxPacketsPerStep = 1024;

    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, Candidate> _candidates = [];
    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly FloatingHostOptions _options;
    private readonly KeyRing _keys;
    private readonly Socket _socket;
    private readonly Rtnetlink _routes;
    private readonly Thread _thread;
    private HashSet<IPAddress> _wanted = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile IReadOnlyList<FloatingStatus> _status = [];
    private bool _isLeaving;
    private bool _isStopped;

    private FloatingHost(FloatingHostOptions options, Socket socket)
    {
        (_options, _socket, _routes) = (options, socket, Rtnetlink.Open(options.Namespace));
        _keys = new KeyRing(options.Key);
        _thread = new Thread(Run) { Name = "floating", IsBackground = true };
        _thread.Start();
    }

    /// <summary>One entry for each address, and for each that has been removed and is still held.</summary>
    public IReadOnlyList<FloatingStatus> Status => _status;

    /// <summary>Completes at the next change of <see cref="Status"/>. Take it before reading that.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    private TimeSpan Now => Stopwatch.GetElapsedTime(_started);

    /// <summary>Starts listening for heartbeats.</summary>
    /// <exception cref="SocketException">The port is in use.</exception>
    public static FloatingHost Open(FloatingHostOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Key.Length, 16);
        var any = Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any;
        var socket = options.Namespace?.CreateSocket(any.AddressFamily, SocketType.Dgram, ProtocolType.Udp)
            ?? new Socket(any.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            if (Socket.OSSupportsIPv6)
            {
                socket.DualMode = true;
            }

            socket.Blocking = false;
            socket.Bind(new IPEndPoint(any, options.Port));
            return new FloatingHost(options, socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Sets all addresses. One that is no longer listed is handed over or dropped.</summary>
    public void Apply(params IReadOnlyList<FloatingAddress> addresses)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(addresses.Select(one => one.Peers.Count).DefaultIfEmpty().Max(), MaxPeers);
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isStopped, this);
            _wanted = [.. addresses.Select(one => one.Address)];
            foreach (var one in addresses)
            {
                _candidates[one.Address] =
                    _candidates.GetValueOrDefault(one.Address) ?? new Candidate(one, _options, _keys, _routes, Send, Now);
                _candidates[one.Address].Wanted = one;
            }

            Step();
        }
    }

    /// <summary>
    /// Changes the key. The previous one is also used and accepted for <paramref name="overlap"/>, so no address moves if all hosts
    /// change within that time. At most three earlier keys are kept.
    /// </summary>
    public void ChangeKey(ReadOnlyMemory<byte> key, TimeSpan overlap)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(key.Length, 16);
        ArgumentOutOfRangeException.ThrowIfLessThan(overlap, TimeSpan.Zero);
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isStopped, this);
            _keys.Change(key, Now + overlap);
        }
    }

    /// <summary>Hands every address over, or drops it if no other host could take it. This host takes none again.</summary>
    public async Task LeaveAsync(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            lock (_lock)
            {
                _isLeaving = true;
                if (_isStopped || !_candidates.Values.Any(candidate => candidate.Holds))
                {
                    return;
                }

                Step();
            }

            await Task.Delay(Election.Interval / 5, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Stops for a restart of the program. The kernel keeps the held addresses for this time, of 3 to 255 s, and the other hosts wait
    /// for as long. A host that is opened meanwhile with the same name goes on with them.
    /// </summary>
    public void Suspend(TimeSpan time)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time.TotalSeconds, 3, nameof(time));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(time.TotalSeconds, byte.MaxValue, nameof(time));
        Stop(time);
    }

    /// <summary>Drops the held addresses, and tells the other hosts. It does nothing after <see cref="Suspend"/>.</summary>
    public void Dispose() => Stop(TimeSpan.Zero);

    private void Stop(TimeSpan lease)
    {
        lock (_lock)
        {
            if (_isStopped)
            {
                return;
            }

            // A program that was frozen must first notice that it holds nothing.
            Step();
            _isStopped = true;
            foreach (var candidate in _candidates.Values)
            {
                candidate.Stop(lease, Now);
                candidate.Dispose();
            }
        }

        _thread.Join();
        _socket.Dispose();
        _routes.Dispose();
    }

    private void Run()
    {
        for (var pause = TimeSpan.Zero; ; _socket.Poll(pause, SelectMode.SelectRead))
        {
            lock (_lock)
            {
                if (_isStopped)
                {
                    return;
                }

                if (Receive() || _candidates.Values.Any(candidate => candidate.Due <= Now))
                {
                    Step();
                }

                var due = _candidates.Values.Select(candidate => candidate.Due).Append(Now + Election.Interval).Min();
                pause = TimeSpan.FromMilliseconds(Math.Max(Math.Ceiling((due - Now).TotalMilliseconds), 1));
            }
        }
    }

    /// <summary>Whether a heartbeat has arrived.</summary>
    private bool Receive()
    {
        Span<byte> packet = stackalloc byte[Heartbeat.Length + 1];
        var hasHeard = false;
        for (var count = 0; count < MaxPacketsPerStep && _socket.Poll(TimeSpan.Zero, SelectMode.SelectRead); count++)
        {
            try
            {
                var from = _socket.LocalEndPoint!;
                var length = _socket.ReceiveFrom(packet, ref from);
                if (Heartbeat.UnverifiedAddress(packet[..length]) is { } address
                    && _candidates.TryGetValue(address, out var candidate) && from is IPEndPoint { Address: var sender })
                {
                    hasHeard |= candidate.Hear(packet[..length], sender.IsIPv4MappedToIPv6 ? sender.MapToIPv4() : sender, Now);
                }
            }
            catch (SocketException)
            {
                // The packet was too long, or its checksum was wrong.
            }
        }

        return hasHeard;
    }

    private void Step()
    {
        foreach (var (address, candidate) in _candidates.ToList())
        {
            candidate.Step(_isLeaving || !_wanted.Contains(address) ? Fitness.Leaving : Fitness.Willing, Now);
            if (!_wanted.Contains(address) && !candidate.Holds)
            {
                candidate.Dispose();
                _candidates.Remove(address);
            }
        }

        if (_candidates.Values.Select(candidate => candidate.Status).ToList() is var status && !status.SequenceEqual(_status))
        {
            _status = status;
            Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        }
    }

    private void Send(IPAddress peer, byte[] packet)
    {
        try
        {
            _socket.SendTo(packet, new IPEndPoint(peer, _options.Port));
        }
        catch (SocketException)
        {
            // A peer that cannot be reached misses heartbeats, which is what the election is about.
        }
    }
}
