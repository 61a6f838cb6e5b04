using System.Net;
using Google.Protobuf;
using SwarmNet.Gossip.Tables;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Agent.Network;

/// <summary>A <see cref="PortScope"/> as a task has it and as the shared tables do. What cannot be read allows nothing.</summary>
internal static class ScopeCodec
{
    // Of one list in a foreign record; each is a rule.
    private const int MaxPrefixes = 64;

    /// <summary>Null for a port that is open to all.</summary>
    public static PortScope? Of(Protocol.PortConfig port) => port.IsScoped ? new(Read(port.HostIps, Parse), Read(port.Clients, Parse)) : null;

    public static PortScope Of(ScopedPorts record) => new(Read(record.HostIps, Parse), Read(record.Clients, Parse));

    /// <summary>Without its ports.</summary>
    public static ScopedPorts ToRecord(PortScope scope) => new() { HostIps = { ToBytes(scope.HostIps) }, Clients = { ToBytes(scope.Clients) } };

    /// <summary>What all of a port's tasks allow; they differ while their service is updated.</summary>
    public static PortScope? Narrowest(IEnumerable<PortScope?> scopes) => scopes.Aggregate((PortScope?)null, (all, one) => one is null ? all : all?.Intersect(one) ?? one);

    private static List<IPNetwork>? Read<T>(IReadOnlyList<T> items, Func<T, IPNetwork?> parse) => items.Count == 0 ? null : [.. items.Take(MaxPrefixes).Select(parse).OfType<IPNetwork>()];

    private static IPNetwork? Parse(string text) => IPNetwork.TryParse(text, out var prefix) ? prefix : null;

    private static IPNetwork? Parse(ByteString bytes) =>
        bytes.Length is 5 or 17 && bytes.Span[^1] <= (bytes.Length - 1) * 8 ? new IPNetwork(new IPAddress(bytes.Span[..^1]), bytes.Span[^1]) : null;

    // An empty list would be read as "all".
    private static IEnumerable<ByteString> ToBytes(IReadOnlyList<IPNetwork>? prefixes) =>
        prefixes?.Select(prefix => ByteString.CopyFrom([.. prefix.BaseAddress.GetAddressBytes(), (byte)prefix.PrefixLength])).DefaultIfEmpty(ByteString.Empty) ?? [];
}
