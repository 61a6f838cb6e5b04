using System.Diagnostics.CodeAnalysis;
using System.Net;
using Microsoft.AspNetCore.Connections;
using SwarmNet.Manager.Store;

namespace SwarmNet.Manager.Certificates;

/// <summary>
/// Bounds a storm of reconnections. Thousands of TLS handshakes that share the processor all time out, and delay heartbeats until those
/// nodes reconnect too. So handshakes begin one at a time, each behind the work that waits already. A connection holds its turn only for
/// that moment, and not while its client answers, so slow clients block nobody.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore holds no handle, and connections may outlive the port.")]
internal sealed class HandshakeQueue(ClusterStore store, TimeProvider time)
{
    /// <summary>A connection that has waited this long is closed. Agents give up after 5 s, and need the rest for their session.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Connection middleware, before TLS. Managers do not queue, because Raft uses the same port.</summary>
    public ConnectionDelegate Connect(ConnectionDelegate next) => async connection =>
    {
        if (await (IsManager(connection) ? Task.FromResult<Task?>(next(connection)) : BeginAsync(() => next(connection))) is { } serving)
        {
            await serving;
        }
        else
        {
            connection.Abort(new ConnectionAbortedException("The manager is overloaded."));
        }
    };

    /// <summary>Begins the work in its turn and returns it; null when the turn came too late.</summary>
    public async Task<Task?> BeginAsync(Func<Task> work)
    {
        var arrived = time.GetTimestamp();
        await _turn.WaitAsync();
        try
        {
            if (time.GetElapsedTime(arrived) >= MaxWait)
            {
                store.Load.Refused();
                return null;
            }

            await Task.Yield();
            return work();
        }
        finally
        {
            _turn.Release();
        }
    }

    private bool IsManager(ConnectionContext connection) => connection.RemoteEndPoint is IPEndPoint { Address: var address }
        && (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString() is var host
        && store.View.Managers.Any(manager => manager.Status?.Addr == host);
}
