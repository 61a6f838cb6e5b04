using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Containers;

namespace SwarmNet.Daemon;

/// <summary>What the daemon's metrics are read from.</summary>
internal sealed record MetricsSources(
    DaemonOptions Options, SwarmNode Node, IOwnedContainers Containers, EngineInfo Description, ILogger Logger);
