using System.Net;
using System.Text.Json;
using Google.Protobuf;
using SwarmNet.Manager.Files;

namespace SwarmNet.Features.Planning;

/// <summary>How what is asked for differs in meaning from what is there, with names in place of ids.</summary>
internal static class SpecDifference
{
    public static List<FieldChange> Of(
        StoreView view, ServiceSpec before, ServiceSpec after, Action<Utf8JsonWriter, string, ServiceSpec> write) =>
        JsonDifference.Of(Named(view, before), Named(view, after), write);

    /// <summary>Of the content it tells only that it differs.</summary>
    public static List<FieldChange> Of(StoredFile before, StoredFile after, bool restarts)
    {
        List<FieldChange> changes = [.. JsonDifference.OfMaps("Labels", before.Annotations.Labels, after.Annotations.Labels)];
        if (!before.Data.Equals(after.Data))
        {
            changes.Add(new FieldChange("Data", $"version {before.Number}", $"version {after.Number}", restarts));
        }

        if (!Equals(before.Templating, after.Templating))
        {
            changes.Add(new FieldChange("Templating", before.Templating?.Name, after.Templating?.Name, restarts));
        }

        return changes;
    }

    /// <summary>What the swarm chose for the network counts only where the request has a wish of its own.</summary>
    public static IEnumerable<FieldChange> Of(Network network, string driver, NetworkSpec wanted)
    {
        var spec = network.Spec;
        List<FieldChange> fields =
        [
            new("Driver", driver, wanted.DriverConfig.Name),
            Flag("EnableIPv6", spec.Ipv6Enabled, wanted.Ipv6Enabled),
            Flag("Internal", spec.Internal, wanted.Internal),
            Flag("Attachable", spec.Attachable, wanted.Attachable),
            Flag("Ingress", spec.Ingress, wanted.Ingress),
            new("ConfigFrom", spec.Network, wanted.Network),
        ];
        var ranges = (network.Ipam ?? spec.Ipam)?.Configs ?? [];
        foreach (var range in wanted.Ipam?.Configs ?? [])
        {
            var same = ranges.FirstOrDefault(other => IPNetwork.TryParse(other.Subnet, out var a) && IPNetwork.TryParse(range.Subnet, out var b) && a == b);
            fields.AddRange(same is null
                ? [new("Subnet", string.Join(", ", ranges.Select(other => other.Subnet)), range.Subnet)]
                : [new("Gateway", same.Gateway, range.Gateway), new("IPRange", same.Range, range.Range), .. JsonDifference.OfMaps("AuxiliaryAddresses", same.Reserved, range.Reserved)]);
        }

        return fields.Where(field => field.To is { Length: > 0 } && field.From != field.To)
            .Concat(JsonDifference.OfMaps("Options", spec.DriverConfig?.Options ?? [], wanted.DriverConfig.Options))
            .Concat(JsonDifference.OfMaps("Labels", spec.Annotations.Labels, wanted.Annotations.Labels).Where(label => label.To is not null));

        static FieldChange Flag(string name, bool from, bool to) => new(name, from ? "true" : "false", to ? "true" : "false");
    }

    private static ServiceSpec Named(StoreView view, ServiceSpec given)
    {
        var spec = ServiceDefaults.Canonical(given);
        foreach (var network in spec.Task.Networks.Concat(spec.Networks))
        {
            network.Target = view.Networks.Get(network.Target)?.Spec.Annotations.Name ?? network.Target;
        }

        foreach (var secret in spec.Task.Container?.Secrets ?? [])
        {
            secret.SecretId = Version(view.Secrets.Get(secret.SecretId)) ?? secret.SecretId;
        }

        foreach (var config in spec.Task.Container?.Configs ?? [])
        {
            config.ConfigId = Version(view.Configs.Get(config.ConfigId)) ?? config.ConfigId;
        }

        return spec;
    }

    // Numbers alone would not do: they start again when a name is removed and made anew.
    private static string? Version(IMessage? value) => StoredFile.Of(value) switch
    {
        null => null,
        { IsSuperseded: true } old => $"version {old.Number} ({old.Annotations.Name})",
        var file => $"version {file.Number}",
    };
}
