using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Overlay.Mesh;

/// <summary>The rules that leave a published port alone on the addresses in its <see cref="PublishedPort.Except"/>.</summary>
internal static class ExemptPorts
{
    /// <summary>It accepts what belongs to other programs, which ends the base chain that jumped to it.</summary>
    public const string Chain = "exempt";

    /// <summary>An address that another of the ports names is not among them: that port wins anyway.</summary>
    public static List<GuardedPort> Of(IReadOnlyList<PublishedPort> ports) =>
    [
        .. ports.Where(static port => port.Except.Count > 0)
            .SelectMany(static port => port.Except.SelectMany(address => Each(port with { HostIp = address })))
            .Except(ports.Where(static port => port.HostIp is not null).SelectMany(Each)),
    ];

    public static void Append(NfTablesBatch batch, NfTable table, string chain, IEnumerable<GuardedPort> ports)
    {
        foreach (GuardedPort port in ports)
        {
            batch.AddRule(table, chain).Destination(port.HostIp!).L4ProtocolIs(MeshWishes.Number(port.Protocol)).DestinationPort(port.Port)
                .Accept();
        }
    }

    public static IEnumerable<GuardedPort> Each(PublishedPort port) => Enumerable.Range(port.Port, port.LastPort - port.Port + 1)
        .Select(number => new GuardedPort(port.Protocol, (ushort)number, port.HostIp));
}
