using System.Net;
using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Network;
using SwarmNet.Ca;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>Takes the place of the daemon's folder <c>Additions</c>. Remote access is a part of the orchestrator.</summary>
internal static class Additions
{
    public static IReadOnlyList<FeatureEntry> Features { get; } = [new(new RemoteAccessFeature())];

    public static void PrepareFounding(ClusterSpec spec, IPAddress advertised, IPAddress dataPath)
    {
    }

    public static Task<IPAddress?> EnrolAsync(
        IReadOnlyList<string> managers, NodeCertificate certificate, HostAddresses addresses, string folder, CancellationToken token) =>
        Task.FromResult<IPAddress?>(null);

    public static Task AbandonJoinAsync(IReadOnlyList<string> managers, NodeCertificate certificate) => Task.CompletedTask;

    public static IUnderlay? NewUnderlay(
        string folder, HostAddresses addresses, NodeSecurity security, NodeNetwork network, ILoggerFactory loggers) => null;

    public static void RemoveUnderlay(string folder, NodeNetwork network)
    {
    }

    public static Task StartMetricsAsync(MetricsSources sources, Action<object> own, CancellationToken cancellationToken) =>
        sources.Options is { MetricsAddr: null, MetricsOtlpEndpoint: null }
            ? Task.CompletedTask
            : throw new FormatException("this daemon was built without metrics: remove metrics-addr and metrics-otlp-endpoint");
}
