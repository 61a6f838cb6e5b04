using System.Net;
using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Network;
using SwarmNet.Ca;
using SwarmNet.Engine.Containers;
using SwarmNet.Features;
using SwarmNet.Features.DeadNodes;
using SwarmNet.Features.Metrics;
using SwarmNet.Features.WireGuard;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>
/// All that the rest of the daemon calls in the Features project: the list, and the work that comes before a node has parts or a manager.
/// Only the files in this folder may name that project. <c>tests/SwarmNet.Bare</c> compiles the daemon without them.
/// </summary>
internal static class Additions
{
    public static IReadOnlyList<FeatureEntry> Features => FeatureList.All;

    /// <summary>Completes a new swarm's specification. Throws <see cref="ApiException"/> if this host cannot be its manager.</summary>
    public static void PrepareFounding(ClusterSpec spec, IPAddress advertised, IPAddress dataPath) =>
        WireGuardEnrolment.PrepareFounding(spec, advertised, dataPath);

    /// <summary>Runs before a joining node's first session. Returns the address to announce instead of its own, or null.</summary>
    public static Task<IPAddress?> EnrolAsync(
        IReadOnlyList<string> managers, NodeCertificate certificate, HostAddresses addresses, string folder, CancellationToken token) =>
        WireGuardEnrolment.RunAsync(managers, certificate, addresses, folder, token);

    /// <summary>A join has failed after the node got its certificate.</summary>
    public static Task AbandonJoinAsync(IReadOnlyList<string> managers, NodeCertificate certificate) =>
        FailedJoinService.WithdrawAsync(managers, certificate);

    public static IUnderlay? NewUnderlay(
        string folder, HostAddresses addresses, NodeSecurity security, NodeNetwork network, ILoggerFactory loggers) =>
        new WireGuardNode(folder, addresses, security, network, loggers.CreateLogger<WireGuardNode>());

    /// <summary>Removes the tunnel that an earlier daemon has left.</summary>
    public static void RemoveUnderlay(string folder, NodeNetwork network) => WireGuardTunnel.Remove(folder, network);

    /// <summary>Starts the gauges and their export, and gives each to <paramref name="own"/>, which disposes of it later.</summary>
    public static async Task StartMetricsAsync(MetricsSources sources, Action<object> own, CancellationToken cancellationToken)
    {
        var (options, node, containers, description, logger) = sources;
        own(new ServiceMetrics(() => node.Manager?.Store.View));
        own(new FailureMetrics(() => node.Manager?.Store, TimeProvider.System));
        own(new AlertMetrics(() => node.Manager?.Store.View, () => node.OwnCertificate, options.DataRoot, TimeProvider.System));
        var tags = new Dictionary<string, string> { ["com.docker.swarm.service.name"] = ServiceMetrics.NameTag };
        own(new ContainerMetrics(containers, tags));
        if (options.MetricsOtlpEndpoint is { } receiver)
        {
            own(MetricsExport.StartOtlp(receiver, description.Id, description.Version, description.Hostname, logger));
        }

        if (options.MetricsAddr is { } metrics)
        {
            own(await MetricsServer.StartAsync(metrics, cancellationToken));
        }
    }
}
