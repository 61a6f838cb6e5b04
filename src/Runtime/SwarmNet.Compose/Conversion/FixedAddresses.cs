using System.Net;
using Docker.DotNet.Models;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Compose.Conversion;

/// <summary>Turns <c>ipv4_address</c> and <c>ipv6_address</c> into a label. One that cannot hold stays unasked, and is reported.</summary>
internal static class FixedAddresses
{
    private const int MaxCount = 16;
    private static readonly string[] s_keys = ["ipv4_address", "ipv6_address"];

    public static void Apply(Option service, StackConverter stack, ServiceSpec spec)
    {
        var isSingle = spec.Mode!.Replicated is { Replicas: null or <= 1 };
        var startsFirst = spec.UpdateConfig?.Order == "start-first" || spec.Labels!.Contains(new("swarmnet.move-order", "start-first"));
        if (!stack.Sources.Options.HasComposeMeaning || !isSingle || startsFirst)
        {
            return;
        }

        var stated =
            from network in service["networks"].Entries
            where stack.Definition("network", network.Key, network).Node?["driver"]?.Text is null or "overlay"
            from key in s_keys
            where network[key].Text is not null && IsValid(network[key], stack)
            select network[key].Text;
        if (stated.Take(MaxCount).Order(StringComparer.Ordinal).ToList() is { Count: > 0 } addresses)
        {
            spec.TaskTemplate!.ContainerSpec!.Labels![KnownLabels.FixedAddress.Name] = string.Join(',', addresses);
        }
    }

    /// <summary>.NET also reads short and octal forms, which Docker refuses.</summary>
    private static bool IsValid(Option option, StackConverter stack)
    {
        var isIPv6 = option.Key == "ipv6_address";
        var isValid = IPAddress.TryParse(option.Text, out var address) && option.Text.Contains(':', StringComparison.Ordinal) == isIPv6
            && (isIPv6 || address.ToString() == option.Text);
        if (!isValid)
        {
            stack.Ignore(option, $"expected an address without a prefix length, such as {(isIPv6 ? "fd00::5" : "10.5.0.5")}");
        }

        return isValid;
    }
}
