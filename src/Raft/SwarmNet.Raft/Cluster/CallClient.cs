namespace SwarmNet.Raft;

/// <summary>Calls to other members: one connection to each, made when it is needed.</summary>
internal sealed class CallClient(RaftClusterOptions options, CancellationToken stopping)
{
    private readonly Dictionary<string, CallConnection> _connections = [];

    /// <summary>Ends when all connections have, after the stop.</summary>
    public Task Completion
    {
        get
        {
            lock (_connections)
            {
                return Task.WhenAll(_connections.Values.Select(static connection => connection.Completion));
            }
        }
    }

    public CallConnection To(string address)
    {
        lock (_connections)
        {
            if (_connections.TryGetValue(address, out CallConnection? connection) && !connection.HasEnded)
            {
                return connection;
            }

            return _connections[address] = new CallConnection(address, options, stopping);
        }
    }

    /// <summary>For calls that may be made twice: one that takes long is given up. An ID of 0 is whoever is at the address.</summary>
    /// <exception cref="RaftException">It has failed.</exception>
    public async Task<byte[]> CallAsync((string Address, ulong Id) to, CallKind kind, byte[] body, CancellationToken cancellationToken)
    {
        using CancellationTokenSource timeout = new(MemberAddress.ConnectTimeout, options.TimeProvider);
        using CancellationTokenSource both = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return await To(to.Address).SendAsync(to.Id, kind, body, both.Token, both.Token).Unwrap().ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new RaftUnavailableException($"{to.Address} did not answer within {MemberAddress.ConnectTimeout.TotalSeconds} s.");
        }
    }

    /// <exception cref="RaftException">It has failed.</exception>
    public async Task<Introduction> IntroduceAsync(string address, CancellationToken cancellationToken) =>
        Introduction.Parse(await CallAsync((address, 0), CallKind.Introduce, [], cancellationToken).ConfigureAwait(false));

    /// <summary>Null when no member answers there.</summary>
    public async Task<Introduction?> TryIntroduceAsync(string address, CancellationToken cancellationToken)
    {
        try
        {
            return await IntroduceAsync(address, cancellationToken).ConfigureAwait(false);
        }
        catch (RaftException)
        {
            return null;
        }
    }
}
