using Microsoft.AspNetCore.Http;
using SwarmNet.Ca;
using SwarmNet.Manager.Certificates;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Raft;

/// <summary>
/// The way from this manager to the one that leads: requests that only the leader can answer are passed on over connections of its own. They are given up
/// soon after another manager leads, so that nobody waits on a leader that is gone without a word.
/// </summary>
internal sealed class LeaderLink : IDisposable
{
    private const string SessionPath = "/docker.swarmkit.v1.Dispatcher/Session";

    // What the old leader has begun may still end well.
    private static readonly TimeSpan s_farewell = TimeSpan.FromSeconds(1);

    // An election takes about a second.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly Func<NodeCertificate> _certificate;
    private readonly TimeProvider _time;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ulong _electedId;
    private RaftPeer? _leader;
    private HttpMessageInvoker? _http;
    private NodeCertificate? _httpCertificate;

    public LeaderLink(Func<NodeCertificate> certificate, TimeProvider time) => (_certificate, _time) = (certificate, time);

    /// <summary>Who leads; null while it is this manager or nobody.</summary>
    public RaftPeer? Leader
    {
        get
        {
            lock (_lock)
            {
                return _leader;
            }
        }
    }

    /// <summary>Ends when the leader changes, or this manager begins or ends to lead.</summary>
    public Task Changed
    {
        get
        {
            lock (_lock)
            {
                return _changed.Task;
            }
        }
    }

    /// <summary>Takes note of who leads now.</summary>
    /// <param name="leader">See <see cref="Leader"/>.</param>
    /// <param name="electedId">The leader's Raft id, also when it is this manager; 0 when it is not known.</param>
    public void Use(RaftPeer? leader, ulong electedId = 0)
    {
        TaskCompletionSource changed;
        lock (_lock)
        {
            if (electedId != 0 && electedId != _electedId)
            {
                _replaced.SetResult();
                (_replaced, _electedId) = (new(TaskCreationOptions.RunContinuationsAsynchronously), electedId);
            }

            if (_leader != leader)
            {
                _leader = leader;
                Drop();
            }

            changed = _changed;
            _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        changed.TrySetResult();
    }

    /// <summary>
    /// Waits for a request's sake until there may be another leader than when <paramref name="changed"/> was read from <see cref="Changed"/>; false
    /// when the request, which began at <paramref name="started"/> (a timestamp), has waited long enough.
    /// </summary>
    public async Task<bool> IsChangedAsync(Task changed, long started, CancellationToken cancellationToken)
    {
        var left = s_patience - _time.GetElapsedTime(started);
        if (left <= TimeSpan.Zero)
        {
            return false;
        }

        await Task.WhenAny(changed, Task.Delay(left, _time, cancellationToken));
        cancellationToken.ThrowIfCancellationRequested();
        return true;
    }

    /// <summary>
    /// Passes somebody's call on to the leader, in the name of who made it. False when there is none, or it cannot be reached and has seen nothing of
    /// the request. Throws as <see cref="HttpForwarding.TryForwardAsync"/>.
    /// </summary>
    public async Task<bool> TryForwardCallAsync(HttpContext http, string path, ForwardedCall caller)
    {
        Task replaced;
        HttpMessageInvoker? leader;
        lock (_lock)
        {
            (replaced, leader) = (_replaced.Task, Http());
        }

        if (leader is null)
        {
            return false;
        }

        var call = HttpForwarding.TryForwardAsync(
            leader, http, path, default, KeyValuePair.Create(ForwardedCall.Header, caller.ToHeader()));

        // A session ends with its leader's term. A dead leader cannot say so, and the node would only find out by its next heartbeat.
        if (path == SessionPath && await Task.WhenAny(call, replaced) == replaced)
        {
            http.Abort();
        }

        return await call;
    }

    /// <summary>
    /// Passes a request that came to this manager's own Engine API on to the leader's, in this manager's name: never one that came over the network.
    /// False and exceptions as <see cref="TryForwardCallAsync"/>.
    /// </summary>
    public async Task<bool> TryForwardApiAsync(HttpContext http) =>
        Http() is { } leader && await HttpForwarding.TryForwardAsync(leader, http, ManagerEndpoint.ApiPath + http.Request.Path.Value, http.Request.QueryString);

    public void Dispose()
    {
        lock (_lock)
        {
            _leader = null;
            _http?.Dispose();
            _http = null;
        }
    }

    private HttpMessageInvoker? Http()
    {
        lock (_lock)
        {
            if (_leader is null)
            {
                return null;
            }

            var certificate = _certificate();
            if (!ReferenceEquals(certificate, _httpCertificate))
            {
                Drop();
            }

            _httpCertificate = certificate;
            return _http ??= new HttpMessageInvoker(SwarmTls.Handler(_leader.Addr, SwarmRoles.Manager, certificate.Root, certificate));
        }
    }

    private void Drop()
    {
        if (_http is not { } old)
        {
            return;
        }

        _http = null;
        _ = DropLaterAsync();

        async Task DropLaterAsync()
        {
            await Task.Delay(s_farewell, _time);
            old.Dispose();
        }
    }
}
