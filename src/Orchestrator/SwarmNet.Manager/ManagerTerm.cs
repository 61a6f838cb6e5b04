using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Manager.Logs;

namespace SwarmNet.Manager;

/// <summary>What a manager knows of the nodes' connections for one term of leadership.</summary>
internal sealed class ManagerTerm : IDisposable
{
    private readonly CancellationTokenSource _ended = new();
    private readonly CancellationToken _endedToken;
    private readonly ConcurrentDictionary<Type, object> _services = new();

    private ManagerTerm(ManagerEndpoint port, ILogger logger)
    {
        var options = port.Options;
        Dispatcher = new DispatcherService(options.Store, options.Certificate().Identity.NodeId, options.Time, options.Random, options.Witness, logger, _ended.Token);
        Heartbeats = new HeartbeatService(port, Dispatcher, new CallErrors(logger), _ended.Token);
        Logs = new LogBrokerService(options.Store, _ended.Token);
        _endedToken = _ended.Token;
    }

    public DispatcherService Dispatcher { get; }

    public HeartbeatService Heartbeats { get; }

    public LogBrokerService Logs { get; }

    /// <summary>A feature's service for this term. The token that it is made with is cancelled when the term ends.</summary>
    public T Get<T>(Func<CancellationToken, T> create)
        where T : class => (T)_services.GetOrAdd(typeof(T), _ => create(_endedToken));

    /// <summary>Starts the dispatcher's term. Throws <see cref="Store.StoreException"/> when this manager leads no more.</summary>
    public static async Task<ManagerTerm> StartAsync(ManagerEndpoint port, ILogger logger, CancellationToken cancellationToken)
    {
        var term = new ManagerTerm(port, logger);
        try
        {
            await term.Dispatcher.StartAsync(cancellationToken);
            return term;
        }
        catch
        {
            term.Dispose();
            throw;
        }
    }

    /// <summary>Ends all streams with Aborted <c>node must disconnect</c>, and marks the nodes as looking for another manager.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _ended.CancelAsync();
        await Dispatcher.StopAsync(cancellationToken);
    }

    public void Dispose() => _ended.Dispose();
}
