using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Features.PortScopes;

/// <summary>Published ports on chosen addresses and for chosen clients. The address in a <c>--publish</c> becomes an entry of the label.</summary>
internal sealed class PortScopesFeature : CliFeature
{
    public override bool KeepsHostIp => true;

    protected override void Complete(ServiceSpec spec, FlagSet flags)
    {
        var given = flags.List("publish").Concat(flags.List("publish-add"))
            .Select(text => (Ports: PortParser.Parse(text, out var hostIp), HostIp: hostIp)).Where(publish => publish.HostIp.Length > 0).ToList();
        var isRemoving = flags.List("publish-rm").Count > 0;
        if (given.Count == 0 && !isRemoving)
        {
            return;
        }

        // One port, given once for each of its addresses.
        var ports = spec.EndpointSpec!.Ports?.DistinctBy(PortParser.SortKey).ToList();
        spec.EndpointSpec.Ports = ports;

        // Entries go with the last port that they name, if no other port comes: that might be the same under a new number.
        if (isRemoving && flags.List("publish-add").Count == given.Count)
        {
            Change(spec, HostIpLabel.Name, entries => entries.Where(IsAlive));
        }

        if (isRemoving && flags.List("publish-add").Count == 0)
        {
            Change(spec, "swarmnet.allow-from", entries => entries.Where(IsAlive));
        }

        var named = given.SelectMany(publish => publish.Ports).ToList();
        var added = HostIpLabel.Entries(given.SelectMany(publish => publish.Ports.Select(port => (port, publish.HostIp)))).ToList();
        Change(spec, HostIpLabel.Name, entries => entries.SelectMany(entry => Without(entry, named, ports ?? [])).Concat(added));

        bool IsAlive(string entry) => !entry.Contains('=', StringComparison.Ordinal) || (ports ?? []).Exists(port => HostIpLabel.Names(entry, port));
    }

    /// <summary>An entry, for those of its ports that have not been given other addresses.</summary>
    private static IEnumerable<string> Without(string entry, List<PortConfig> replaced, List<PortConfig> all) => !replaced.Exists(port => HostIpLabel.Names(entry, port)) ? [entry]
        : HostIpLabel.Entries(all.Where(port => HostIpLabel.Names(entry, port)).ExceptBy(replaced.Select(PortParser.SortKey), PortParser.SortKey).Select(port => (port, entry.Split('=', 2)[1])));

    private static void Change(ServiceSpec spec, string label, Func<IEnumerable<string>, IEnumerable<string>> change)
    {
        var before = spec.Labels?.TryGetValue(label, out var text) == true ? text.Split(',', StringSplitOptions.TrimEntries) : [];
        if (string.Join(',', change(before)) is { Length: > 0 } after)
        {
            (spec.Labels ??= new Dictionary<string, string>())[label] = after;
        }
        else
        {
            spec.Labels?.Remove(label);
        }
    }
}
