using System.Net;
using Microsoft.Extensions.Logging;
using SwarmNet.Ca;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Session;

/// <summary>What an <see cref="AgentSession"/> works with.</summary>
public sealed class AgentSessionOptions
{
    /// <summary>This node's folder; the list of known managers is kept there as <c>state.json</c>.</summary>
    public required string StateDirectory { get; init; }

    /// <summary>This node's certificate; the session renews it.</summary>
    public required NodeSecurity Security { get; init; }

    /// <summary>Decides whether a renewed certificate is used; null uses every one.</summary>
    public IRenewalGate? RenewalGate { get; init; }

    /// <summary>The worker.</summary>
    public required IAgentHost Host { get; init; }

    /// <summary>What the node cannot apply or read. The managers are told of every change.</summary>
    public Protocol.NodeProblems Problems { get; init; } = new();

    /// <summary>Addresses of managers to begin with, <c>host:port</c>, beside those in <c>state.json</c>. A manager's own agent names its own.</summary>
    public IReadOnlyList<string> Managers { get; init; } = [];

    /// <summary>
    /// The address that this node advertises, and the one on this host that is dialled instead while the node is a manager: behind NAT
    /// without hairpinning a host cannot reach its own public address. Null dials every manager at its advertised address.
    /// </summary>
    public (string Advertised, string Local)? OwnManager { get; init; }

    /// <summary>Another address of a manager, for a host that cannot use the advertised one; null if it has none or needs none.</summary>
    public Func<Peer, string?>? OtherAddressOf { get; init; }

    /// <summary>
    /// The addresses or DNS names that the node joined with, <c>host:port</c>. They are tried while no known manager answers.
    /// </summary>
    public IReadOnlyList<string> JoinAddresses { get; init; } = [];

    /// <summary>
    /// A few hosts that have appeared lately. They are tried while no known manager answers, because one may have moved there.
    /// </summary>
    public Func<IReadOnlyList<IPAddress>>? NewHosts { get; init; }

    /// <summary>The hosts that gossip suspects or has declared dead. Managers on them are avoided while there are others.</summary>
    public Func<IReadOnlyCollection<IPAddress>>? LostHosts { get; init; }

    /// <summary>Returns a task that completes when <see cref="LostHosts"/> may have changed. Without it they are polled.</summary>
    public Func<Task>? LostHostsChanged { get; init; }

    /// <summary>Where logs are read; null publishes nothing.</summary>
    public ILogSource? Logs { get; init; }

    /// <summary>What takes part in each session beyond SwarmKit.</summary>
    public IReadOnlyList<ISessionFeature> Features { get; init; } = [];

    /// <summary>Questions for the digests of networks; null for none.</summary>
    public DigestExchange? Digests { get; init; }

    /// <summary>The node is joining: when the first manager's certificate is not good, give up instead of trying on.</summary>
    public bool IsJoining { get; init; }

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Picks managers, pauses and the moment of renewal; seeded by the caller where a run must be repeatable.</summary>
    public Random Random { get; init; } = new();

    /// <summary>Where it logs.</summary>
    public ILoggerFactory? Loggers { get; init; }

    /// <summary>
    /// Where to dial a manager. A worker may share its advertised address with another node's manager, so the role counts.
    /// </summary>
    public string AddressOf(Peer manager) =>
        OwnManager is var (advertised, local) && Security.Certificate.Identity is { NodeRole: NodeRole.Manager } own
        && (manager.NodeId.Length > 0 ? manager.NodeId == own.NodeId : manager.Addr == advertised) ? local
        : OtherAddressOf?.Invoke(manager) ?? manager.Addr;
}
