using System.Net;

namespace SwarmNet.Grammar;

/// <summary>The short form of a published port, <c>[[ADDRESS:]HOST:]CONTAINER[/PROTOCOL]</c>, where ports may be ranges.</summary>
/// <param name="Address">The address on the host, without brackets; empty for all addresses.</param>
/// <param name="Protocol"><c>tcp</c>, <c>udp</c> or <c>sctp</c>.</param>
/// <param name="Container">The ports in the container.</param>
/// <param name="Host">The ports on the host: equally many, or a choice for one container port. Null lets the engine choose.</param>
public sealed record PortSpec(string Address, string Protocol, PortRange Container, PortRange? Host)
{
    /// <summary>Takes any text apart without checking it. Parts that are left out are empty.</summary>
    public static (string Address, string Host, string Container, string Protocol) Split(string text)
    {
        var parts = text.Split(':');
        var last = parts[^1].Split('/', 2);
        var address = string.Join(':', parts.SkipLast(2)).Trim('[', ']');
        return (address, parts is [.., var host, _] ? host : "", last[0], last is [_, var protocol] ? protocol : "");
    }

    /// <summary>Reads and checks a text.</summary>
    /// <exception cref="FormatException">It is malformed. The message is Docker's.</exception>
    public static PortSpec Parse(string text)
    {
        var (address, host, container, protocol) = Split(text);

        // IPAddress also accepts a plain number.
        if (address.Length > 0 && (!address.AsSpan().ContainsAny('.', ':') || !IPAddress.TryParse(address, out _)))
        {
            throw new FormatException($"invalid IP address: {address}");
        }

        if (container.Length == 0)
        {
            throw new FormatException($"no port specified: {text}<empty>");
        }

        var inside = PortRange.Parse(container) ?? throw new FormatException($"invalid containerPort: {container}");
        var outside = host.Length == 0 ? null : PortRange.Parse(host) ?? throw new FormatException($"invalid hostPort: {host}");
        if (outside is not null && inside.Count > 1 && outside.Count != inside.Count)
        {
            throw new FormatException($"invalid ranges specified for container and host Ports: {container} and {host}");
        }

        protocol = protocol.Length == 0 ? "tcp" : protocol.ToLowerInvariant();
        return protocol is "tcp" or "udp" or "sctp"
            ? new(address, protocol, inside, outside)
            : throw new FormatException($"invalid proto: {protocol}");
    }
}
