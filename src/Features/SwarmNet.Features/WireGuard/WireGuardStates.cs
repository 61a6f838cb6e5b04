using System.Net;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using SwarmNet.Ca;
using SwarmNet.Linux;
using SwarmNet.Netlink.WireGuard;
using SwarmNet.WireGuard;

namespace SwarmNet.Features.WireGuard;

/// <summary>
/// A node's private keys and its last plan. They are stored, so that after a reboot it fails closed before a manager answers.
/// </summary>
internal static class WireGuardStates
{
    public static string PathIn(string folder) => Path.Combine(folder, "wireguard.state");

    public static WireGuardState? Load(string folder, ILogger logger) => DurableFile.Read(
        PathIn(folder),
        bytes =>
        {
            try
            {
                return WireGuardState.Parser.ParseFrom(bytes) is { Plan: not null, PrivateKey.Length: WireGuardKey.Length } state ? state
                    : null;
            }
            catch (InvalidProtocolBufferException)
            {
                return null;
            }
        },
        logger,
        "the node makes a new WireGuard key, and waits for a manager");

    public static void Save(string folder, WireGuardState state) =>
        DurableFile.Replace(PathIn(folder), state.ToByteArray(), DurableFile.Secret);

    /// <summary>The state with this plan, and with a key. A new certificate begins a rotation of the key.</summary>
    public static WireGuardState Next(WireGuardState? state, WireGuardPlan plan, NodeCertificate certificate, WireGuardSecret? inUse)
    {
        var serial = certificate.Certificate.SerialNumber;
        var next = new WireGuardState
        {
            PrivateKey = state?.PrivateKey ?? BytesOf(WireGuardSecret.Generate()),
            NextPrivateKey = state?.NextPrivateKey ?? ByteString.Empty,
            CertificateSerial = state?.CertificateSerial ?? serial,
            Plan = plan,
        };
        if (inUse is { } key && BytesOf(key) == next.NextPrivateKey)
        {
            (next.PrivateKey, next.NextPrivateKey) = (next.NextPrivateKey, ByteString.Empty);
        }

        if (next.NextPrivateKey.IsEmpty && next.CertificateSerial != serial)
        {
            (next.NextPrivateKey, next.CertificateSerial) = (BytesOf(WireGuardSecret.Generate()), serial);
        }

        return next;
    }

    /// <summary>The whole plan after a message with changes. Members are shared, and never changed.</summary>
    public static WireGuardPlan Merge(WireGuardPlan? plan, WireGuardPlan changes)
    {
        var replaced = changes.Members.Select(member => member.NodeId).Concat(changes.RemovedNodeIds).ToHashSet();
        return new WireGuardPlan
        {
            Phase = changes.Phase,
            IsWanted = changes.IsWanted,
            DataPathPort = changes.DataPathPort,
            ObservedAddr = changes.ObservedAddr,
            Members =
            {
                (plan?.Members ?? []).Where(member => !replaced.Contains(member.NodeId)).Concat(changes.Members)
                    .OrderBy(member => member.NodeId, StringComparer.Ordinal),
            },
        };
    }

    /// <summary>What the node tells the managers.</summary>
    public static WireGuardHost HostOf(WireGuardState state, HostAddresses addresses) => new()
    {
        PublicKey = PublicKeyOf(state.PrivateKey),
        NextPublicKey = state.NextPrivateKey.IsEmpty ? ByteString.Empty : PublicKeyOf(state.NextPrivateKey),
        GossipAddr = addresses.Gossip.ToString(),
        DataPathAddr = addresses.DataPath.ToString(),
        LocalAddr = addresses.Local.ToString(),
        IsBehindNat = addresses.IsBehindNat(state.Plan),
        Ipv6Addr = addresses.IPv6?.ToString() ?? "",
        IsIpv6Only = addresses.IsIPv6Only,
    };

    /// <summary>Null until the managers have given the node its number.</summary>
    public static PeerMeshPlan? MeshPlanOf(WireGuardState state, string nodeId) =>
        state.Plan.Members.FirstOrDefault(member => member.NodeId == nodeId)?.Host is not { } own ? null : new PeerMeshPlan
        {
            Number = (ushort)own.Number,
            PrivateKey = new WireGuardSecret(state.PrivateKey.Span),
            NextPrivateKey = state.NextPrivateKey.IsEmpty ? null : new WireGuardSecret(state.NextPrivateKey.Span),
            Members = [.. state.Plan.Members.Where(member => member.Host is not null).Select(MemberOf)],
            Mode = state.Plan.Phase switch
            {
                WireGuardPhase.Accept => PeerMeshMode.Accept,
                WireGuardPhase.Send => PeerMeshMode.Send,
                _ => PeerMeshMode.Strict,
            },
        };

    private static PeerMeshMember MemberOf(WireGuardMember member)
    {
        var host = member.Host;
        var addresses = WireGuardReports.AddressesOf(host).Select(IPAddress.Parse).ToList();
        return new PeerMeshMember
        {
            Number = (ushort)host.Number,
            Name = Printable.Of(member.Hostname),
            Key = new WireGuardKey(host.PublicKey.Span),
            NextKey = host.NextPublicKey.IsEmpty ? null : new WireGuardKey(host.NextPublicKey.Span),
            Addresses = [.. addresses],
            Endpoints =
            [
                .. addresses.Concat(host.Ipv6Addr.Length > 0 ? [IPAddress.Parse(host.Ipv6Addr)] : [])
                    .Select(address => new IPEndPoint(address, PeerMeshOptions.DefaultPort)),
            ],
            LanEndpoint = !host.IsIpv6Only && (host.IsBehindNat || host.LocalAddr != host.DataPathAddr)
                ? new IPEndPoint(IPAddress.Parse(host.LocalAddr), PeerMeshOptions.DefaultPort)
                : null,
            IsBehindNat = host.IsBehindNat,
            RelaySlot = (int)host.RelaySlot,
        };
    }

    private static ByteString BytesOf(WireGuardSecret secret) => ByteString.FromBase64(secret.ToBase64());

    private static ByteString PublicKeyOf(ByteString secret) =>
        ByteString.FromBase64(PeerMesh.PublicKeyOf(new WireGuardSecret(secret.Span)).ToString());
}
