using Grpc.Net.Client;
using SwarmNet.Ca;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>
/// Keeps the connections of ended tunnels for the next ones. Requests come in series, and a TLS handshake costs a manager more than most
/// of them do. Thread-safe.
/// </summary>
internal sealed class IdleChannels
{
    private const int MaxIdle = 4;

    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromSeconds(90);

    private readonly Lock _lock = new();
    private readonly List<Entry> _idle = [];

    /// <summary>Null if there is none. The caller owns the channel, whose connection may be dead.</summary>
    public GrpcChannel? Take(string address, NodeCertificate certificate)
    {
        lock (_lock)
        {
            if (_idle.FindLast(entry => entry.Address == address && ReferenceEquals(entry.Certificate, certificate)) is not { } found)
            {
                return null;
            }

            _idle.Remove(found);
            found.Taken.SetResult();
            return found.Channel;
        }
    }

    /// <summary>Takes over a channel, and disposes it if nobody asks for it in time.</summary>
    public async Task KeepAsync(string address, NodeCertificate certificate, GrpcChannel channel, CancellationToken cancellationToken)
    {
        var entry = new Entry(address, certificate, channel, new(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_lock)
        {
            _idle.Add(entry);
            if (_idle.Count > MaxIdle)
            {
                _idle[0].Taken.SetResult();
                Close(_idle[0]);
            }
        }

        await entry.Taken.Task.WaitAsync(s_idleTimeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Close(entry);
    }

    private void Close(Entry entry)
    {
        lock (_lock)
        {
            if (_idle.Remove(entry))
            {
                entry.Channel.Dispose();
            }
        }
    }

    private sealed record Entry(string Address, NodeCertificate Certificate, GrpcChannel Channel, TaskCompletionSource Taken);
}
