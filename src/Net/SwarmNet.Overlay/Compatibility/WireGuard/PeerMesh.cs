using System.Net;
using SwarmNet.Netlink.WireGuard;
using Current = SwarmNet.WireGuard;

namespace SwarmNet.Overlay.WireGuard;

/// <inheritdoc cref="Current.PeerMesh"/>
[Obsolete(Moved)]
public sealed class PeerMesh : IAsyncDisposable
{
    /// <inheritdoc cref="Current.PeerMesh.TableName"/>
    public const string TableName = Current.PeerMesh.TableName;

    internal const string Moved = "Use the type of this name in the package and namespace SwarmNet.WireGuard.";

    private readonly Current.PeerMesh _mesh;

    private PeerMesh(PeerMeshOptions options) => (Options, _mesh) = (options, Translated(() => Current.PeerMesh.Open(Convert(options))));

    /// <inheritdoc cref="Current.PeerMesh.Changed"/>
    public event Action? Changed
    {
        add => _mesh.Changed += value;
        remove => _mesh.Changed -= value;
    }

    /// <inheritdoc cref="Current.PeerMesh.AddressRange"/>
    public static IPNetwork AddressRange => Current.PeerMesh.AddressRange;

    /// <inheritdoc cref="Current.PeerMesh.WhyNot"/>
    public static string? WhyNot => Current.PeerMesh.WhyNot;

    /// <inheritdoc cref="Current.PeerMesh.Options"/>
    public PeerMeshOptions Options { get; }

    /// <inheritdoc cref="Current.PeerMesh.Fault"/>
    public string? Fault => _mesh.Fault;

    /// <inheritdoc cref="Current.PeerMesh.PrivateKey"/>
    public WireGuardSecret? PrivateKey => _mesh.PrivateKey;

    /// <inheritdoc cref="Current.PeerMesh.Open"/>
    public static PeerMesh Open(PeerMeshOptions options) => new(options);

    /// <inheritdoc cref="Current.PeerMesh.Delete"/>
    public static void Delete(PeerMeshOptions options) => Current.PeerMesh.Delete(Convert(options));

    /// <inheritdoc cref="Current.PeerMesh.AddressOf"/>
    public static IPAddress AddressOf(ushort number) => Current.PeerMesh.AddressOf(number);

    /// <inheritdoc cref="Current.PeerMesh.PublicKeyOf"/>
    public static WireGuardKey PublicKeyOf(WireGuardSecret privateKey) => Translated(() => Current.PeerMesh.PublicKeyOf(privateKey));

    /// <inheritdoc cref="Current.PeerMesh.Apply"/>
    public void Apply(PeerMeshPlan plan) => Translated(() =>
    {
        _mesh.Apply(new Current.PeerMeshPlan
        {
            Number = plan.Number,
            PrivateKey = plan.PrivateKey,
            NextPrivateKey = plan.NextPrivateKey,
            Members = [.. plan.Members.Select(Convert)],
            Mode = (Current.PeerMeshMode)plan.Mode,
        });
        return true;
    });

    /// <inheritdoc cref="Current.PeerMesh.GetPaths"/>
    public IReadOnlyList<PeerPath> GetPaths() =>
    [
        .. _mesh.GetPaths().Select(static path =>
            new PeerPath(path.Number, path.IsUp, path.Endpoint, path.Relay, path.RoundTrip, path.LastHandshake, path.Mtu)),
    ];

    /// <inheritdoc cref="Current.PeerMesh.GetSilentPeers"/>
    public IReadOnlyList<ushort> GetSilentPeers() => _mesh.GetSilentPeers();

    /// <inheritdoc cref="Current.PeerMesh.DisposeAsync"/>
    public ValueTask DisposeAsync() => _mesh.DisposeAsync();

    /// <summary>Programs catch the exception of this package.</summary>
    private static T Translated<T>(Func<T> call)
    {
        try
        {
            return call();
        }
        catch (Current.PeerMeshException e)
        {
            throw new OverlayException(e.Message, e);
        }
    }

    private static Current.PeerMeshOptions Convert(PeerMeshOptions options) => new()
    {
        Namespace = options.Namespace,
        LinkName = options.LinkName,
        Port = options.Port,
        UnderlayMtu = options.UnderlayMtu,
        Ports = [.. options.Ports.Select(static port => new Current.TunneledPort(port.Protocol, port.Port, port.Local, port.Announced))],
        ContainerLinks = Gateway.HostGateway.PortPrefix + "*",
    };

    private static Current.PeerMeshMember Convert(PeerMeshMember member) => new()
    {
        Number = member.Number,
        Key = member.Key,
        NextKey = member.NextKey,
        Addresses = member.Addresses,
        Endpoints = member.Endpoints,
        LanEndpoint = member.LanEndpoint,
        IsBehindNat = member.IsBehindNat,
        RelaySlot = member.RelaySlot,
    };
}
