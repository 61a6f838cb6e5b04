using Microsoft.Extensions.Logging;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Manager.Images;
using SwarmNet.Manager.Logs;
using SwarmNet.Manager.Reach;

namespace SwarmNet.Manager;

/// <summary>What a manager knows of the nodes' connections for one term of leadership.</summary>
internal sealed class ManagerTerm : IDisposable
{
    private readonly CancellationTokenSource _ended = new();

    private ManagerTerm(ManagerEndpointOptions options, ILogger logger)
    {
        Dispatcher = new DispatcherService(options.Store, options.Certificate().Identity.NodeId, options.Time, options.Random, options.Witness, logger, _ended.Token);
        Logs = new LogBrokerService(options.Store, _ended.Token);
        Images = new ImageBrokerService(options.Store, options.Time, _ended.Token);
        Tunnels = new TunnelBrokerService(options.Store, _ended.Token);
    }

    public DispatcherService Dispatcher { get; }

    public LogBrokerService Logs { get; }

    public ImageBrokerService Images { get; }

    public TunnelBrokerService Tunnels { get; }

    /// <summary>Starts the dispatcher's term. Throws <see cref="Store.StoreException"/> when this manager leads no more.</summary>
    public static async Task<ManagerTerm> StartAsync(ManagerEndpointOptions options, ILogger logger, CancellationToken cancellationToken)
    {
        var term = new ManagerTerm(options, logger);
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
