using System.Net;
using System.Net.Sockets;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.FloatingAddresses;

/// <summary>Reads the swarm's labels for floating addresses. Pure.</summary>
internal static class FloatingLabels
{
    public const int MaxAddresses = 16;

    /// <summary>In their canonical form. Throws <see cref="FormatException"/>.</summary>
    public static List<string> Addresses(Cluster? cluster)
    {
        var addresses = Entries(KnownLabels.FloatingAddress, cluster).Select(text => Parse(text)?.ToString()
            ?? throw LabelDefinition.Wrong(KnownLabels.FloatingAddress.Name, text, "a host's IP address without a prefix length"))
            .Distinct().ToList();
        return addresses.Count <= MaxAddresses ? addresses
            : throw new FormatException($"a swarm has at most {MaxAddresses} floating addresses, not {addresses.Count}");
    }

    /// <summary>Throws <see cref="FormatException"/>.</summary>
    public static IReadOnlyList<Constraint> Constraints(Cluster? cluster) =>
        Constraint.TryParse(Entries(KnownLabels.FloatingConstraint, cluster), out var constraints, out var error) ? constraints
            : throw new FormatException($"the label {KnownLabels.FloatingConstraint} cannot be read: {error}");

    private static string[] Entries(LabelDefinition label, Cluster? cluster) => (label.TextIn(cluster?.Spec?.Annotations?.Labels) ?? "")
        .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    // .NET also reads "10.1", octal numbers, and an IPv6 address with a port.
    private static IPAddress? Parse(string text) => IPAddress.TryParse(text, out var address) && !IPAddress.IsLoopback(address)
        && (address.AddressFamily == AddressFamily.InterNetwork
            ? address.ToString() == text && address.GetAddressBytes()[0] is > 0 and < 224
            : address is { IsIPv6Multicast: false, IsIPv6LinkLocal: false, IsIPv4MappedToIPv6: false }
                && !address.Equals(IPAddress.IPv6Any) && text.IndexOfAny(['[', '%']) < 0)
        ? address
        : null;
}
