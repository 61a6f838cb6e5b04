using System.Net;
using System.Net.Sockets;
using SwarmNet.Agent.Network;
using SwarmNet.Gossip;
using SwarmNet.Manager.Dispatcher;

namespace SwarmNet.Daemon;

/// <summary>Tells this node's manager what its gossip node knows, while it has one.</summary>
internal sealed class GossipWitness(Func<NodeGossip?> gossip) : IHostWitness
{
    private static readonly TimeSpan _probeTimeout = TimeSpan.FromSeconds(2);

    public Task? Changed => gossip()?.MembersChanged;

    public IReadOnlyCollection<IPAddress> Lost()
    {
        // A daemon that restarts leaves a dead name behind at its address.
        var members = gossip()?.Node?.Members ?? [];
        return members.Any(IsLost) ? [.. Hosts(members, IsLost).Except(Hosts(members, IsAlive))] : [];
    }

    public IReadOnlyList<IPAddress> Alive() =>
        gossip()?.Node is { } node ? [.. Hosts(node.Members, IsAlive).Except([node.Self.EndPoint.Address])] : [];

    /// <summary>At the gossip's port, which firewalls between nodes leave open. The kernel accepts for a daemon that hangs, and refuses for one that is gone.</summary>
    public async Task<bool> ProbeAsync(IPAddress host)
    {
        try
        {
            using var timeout = new CancellationTokenSource(_probeTimeout);
            using var socket = new Socket(host.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(host, GossipOptions.DefaultPort, timeout.Token);
            return true;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return e is SocketException { SocketErrorCode: SocketError.ConnectionRefused or SocketError.ConnectionReset };
        }
    }

    public void GiveUp(IPAddress host)
    {
        if (gossip()?.Node is { } node)
        {
            foreach (var member in node.Members.Where(member => member.EndPoint.Address.Equals(host)))
            {
                node.FailSuspect(member.Name);
            }
        }
    }

    private static bool IsLost(Member member) => member.State is MemberState.Suspect or MemberState.Dead;

    private static bool IsAlive(Member member) => member.State == MemberState.Alive;

    private static IEnumerable<IPAddress> Hosts(IEnumerable<Member> members, Func<Member, bool> which) => members.Where(which).Select(member => member.EndPoint.Address);
}
