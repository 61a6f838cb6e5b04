using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using SwarmNet.Ca;
using SwarmNet.Grammar.Labels;
using SwarmNet.WireGuard;

namespace SwarmNet.Features.WireGuard;

/// <summary>
/// A joining node's first exchange, between its certificate and its first session. It so never sends clear text, and learns in time that
/// it is behind NAT. It then gets an address in the tunnel as its own, because two homes may use the same private address. So does a host
/// that joins with an IPv6 address.
/// </summary>
internal static class WireGuardEnrolment
{
    private const int Rounds = 5;

    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Turns WireGuard on for a new swarm with a public data path, if the host can do that and nobody has chosen. Throws
    /// <see cref="ApiException"/> if it was asked for and the host cannot.
    /// </summary>
    public static void PrepareFounding(ClusterSpec spec, IPAddress advertised, IPAddress dataPath)
    {
        if (WireGuardFeature.IsWanted(spec))
        {
            CheckHost(advertised, isManager: true);
        }
        else if (KnownLabels.WireGuard.TextIn(spec.Annotations?.Labels) is null && ClearText.IsPublic(dataPath)
            && dataPath.AddressFamily == AddressFamily.InterNetwork && Obstacle(advertised, isManager: true) is null)
        {
            (spec.Annotations ??= new()).Labels[KnownLabels.WireGuard.Name] = "true";
        }
    }

    /// <summary>Stores the node's key and plan, if the swarm uses WireGuard.</summary>
    /// <returns>The address that the node must announce in place of its own; null if it keeps that.</returns>
    public static async Task<IPAddress?> RunAsync(
        IReadOnlyList<string> managers, NodeCertificate certificate, HostAddresses addresses, string folder, CancellationToken token)
    {
        for (var attempt = 0; attempt < Rounds * managers.Count; attempt++)
        {
            try
            {
                using var channel = SwarmTls.Channel(managers[attempt % managers.Count], SwarmRoles.Manager, certificate.Root, certificate);
                return await EnrolAsync(new(channel), certificate, addresses, folder, token);
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.Unimplemented or StatusCode.PermissionDenied)
            {
                break;
            }
            catch (RpcException e) when (e.StatusCode is not (StatusCode.InvalidArgument or StatusCode.FailedPrecondition))
            {
                await Task.Delay((attempt + 1) % managers.Count == 0 ? s_pause : TimeSpan.Zero, token);
            }
        }

        // The first session decides over the join, and brings the plan if there is one.
        return null;
    }

    private static void CheckHost(IPAddress address, bool isManager)
    {
        if (Obstacle(address, isManager) is { } reason)
        {
            throw new ApiException(400, $"this host cannot use WireGuard: {reason}");
        }
    }

    private static string? Obstacle(IPAddress address, bool isManager) => isManager && address.AddressFamily != AddressFamily.InterNetwork
        ? $"a manager must advertise an IPv4 address, and {address} is none"
        : PeerMesh.WhyNot;

    private static async Task<IPAddress?> EnrolAsync(
        WireGuardDirectory.WireGuardDirectoryClient client, NodeCertificate certificate, HostAddresses addresses, string folder,
        CancellationToken token)
    {
        var options = new CallOptions(deadline: DateTime.UtcNow + s_callTimeout, cancellationToken: token);
        using var watch = client.WatchWireGuard(new WatchWireGuardRequest(), options);
        if (!await watch.ResponseStream.MoveNext(token) || watch.ResponseStream.Current is not { IsWanted: true } plan)
        {
            return null;
        }

        var isManager = certificate.Identity.NodeRole == NodeRole.Manager;
        CheckHost(addresses.Gossip, isManager);
        var state = WireGuardStates.Next(null, plan, certificate, inUse: null);
        var host = WireGuardStates.HostOf(state, addresses);

        // Who announces an address that the host does not have has set up a forwarded port.
        var needsAlias = host.IsBehindNat && !isManager && (host.IsIpv6Only || addresses.IsOwn(addresses.Gossip));
        host.GossipAddr = needsAlias ? "" : host.GossipAddr;
        if ((await client.ReportWireGuardAsync(new NodeWireGuard { Host = host }, options)).Host is not { } stored)
        {
            return null;
        }

        var own = new WireGuardMember { NodeId = certificate.Identity.NodeId, Host = stored };
        state.Plan = WireGuardStates.Merge(new WireGuardPlan { Members = { plan.Members } }, Only(plan, own));
        if (plan.Phase >= WireGuardPhase.Send && WireGuardStates.MeshPlanOf(state, own.NodeId) is { } meshPlan)
        {
            await TunnelTrial.RunAsync(meshPlan, token);
        }

        WireGuardStates.Save(folder, state);
        return needsAlias ? IPAddress.Parse(stored.GossipAddr) : null;
    }

    /// <summary>The plan as a change of one member. A member whose address the new node has taken over loses it here too.</summary>
    private static WireGuardPlan Only(WireGuardPlan plan, WireGuardMember own)
    {
        var change = new WireGuardPlan(plan);
        change.Members.Clear();
        change.Members.Add(own);
        change.RemovedNodeIds.AddRange(plan.Members
            .Where(member => member.Host is { } host
                && WireGuardReports.AddressesOf(host).Intersect(WireGuardReports.AddressesOf(own.Host)).Any())
            .Select(member => member.NodeId));
        return change;
    }
}
