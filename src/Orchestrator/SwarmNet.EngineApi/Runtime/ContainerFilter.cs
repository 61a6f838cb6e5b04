using System.Globalization;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.EngineApi.Http;
using SwarmNet.Grammar;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>The filters of <c>GET /containers/json</c>.</summary>
internal static class ContainerFilter
{
    /// <summary>Checks the filters, and returns the test that they describe.</summary>
    /// <param name="filters">The request's filters.</param>
    /// <param name="engine">For <c>id</c>, <c>before</c> and <c>since</c>.</param>
    /// <param name="findImage">An image by name or ID; null when there is none.</param>
    /// <param name="forCaller">What the caller means by an ID.</param>
    public static Func<ContainerRecord, bool> Of(
        ApiFilters filters, IContainerEngine? engine, Func<string, ImageRecord?> findImage, Func<string, string>? forCaller = null)
    {
        // Only Windows has a choice of isolation; Docker on Linux ignores that filter too.
        filters.Allow(
            "id", "name", "label", "status", "ancestor", "health", "network", "exited", "is-task", "volume", "before", "since", "publish",
            "expose", "isolation");
        filters.AllowValues("status", "state", "created", "running", "paused", "restarting", "removing", "exited", "dead");
        filters.AllowValues("health", "health", "none", "starting", "healthy", "unhealthy");
        var codes = filters.Values("exited").Select(ExitCode).ToList();
        var isTask = filters.Flag("is-task");
        var (before, since) = (Created("before").Min(), Created("since").Max());
        var ancestors = filters.Values("ancestor").Select(name => findImage(name)?.Id).ToHashSet();
        var (published, exposed) = (Ports(filters, "publish"), Ports(filters, "expose"));
        var all = filters.Has("id") ? engine?.List() ?? [] : [];
        var ids = filters.Values("id").Select(key => IdOf(forCaller?.Invoke(key) ?? key)).ToHashSet();
        return container => (ids.Count == 0 || ids.Contains(container.Id))
            && (filters.IsMatch("name", container.Name) || filters.IsMatch("name", "/" + container.Name))
            && filters.HasLabels("label", container.Labels)
            && filters.Is("status", ContainerJson.StateWord(container))
            && (!filters.Has("ancestor") || Lineage(container.ImageId).Any(ancestors.Contains))
            && filters.Is("health", container.Health.Length == 0 ? "none" : container.Health)
            && filters.MatchSome("network", network => ContainerJson.EndpointsOf(container).Any(
                endpoint => endpoint.Network == network || endpoint.NetworkId.StartsWith(network, StringComparison.Ordinal)))
            && filters.MatchSome("volume", volume => container.MountPoints.Any(
                mount => ContainerJson.CleanPath(mount.Destination) == volume
                    || (string.IsNullOrEmpty(mount.Volume) ? ContainerJson.CleanPath(mount.Source) : mount.Volume) == volume))
            && !(container.Created >= before) && !(container.Created <= since)
            && (codes.Count == 0 || (container.State == ContainerState.Exited && codes.Contains(container.ExitCode)))
            && (isTask is null || isTask == container.Config.Owner.Length > 0)
            && (published.Count + exposed.Count == 0 || (container.IsRunning && HasPort(container)));

        // As in Docker, a prefix that is empty or begins several IDs names no container.
        string? IdOf(string prefix) =>
            prefix.Length > 0 && all.Where(one => one.Id.StartsWith(prefix, StringComparison.Ordinal)).Take(2).ToList() is [var only]
                ? only.Id
                : KeptHostnames.Matches(engine, prefix) is [var named] ? named.Id : null;

        IEnumerable<DateTimeOffset?> Created(string key) =>
            filters.Values(key).Select(name => (DateTimeOffset?)ContainerRoutes.Find(engine, name).Created);

        IEnumerable<string?> Lineage(string imageId)
        {
            for (var id = imageId; id.Length > 0; id = findImage(id)?.Parent ?? "")
            {
                yield return id;
            }
        }

        bool HasPort(ContainerRecord container) =>
            container.Ports.Any(port => Covers(published, port.HostPort, port.Protocol)
                || Covers(exposed, port.ContainerPort, port.Protocol))
            || container.ExposedPorts.Select(Port).Any(port => port.Range is { } range && Covers(exposed, range.First, port.Protocol));
    }

    private static int ExitCode(string text) =>
        int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var code)
        ? code : throw new ApiException(400, $"invalid filter 'exited={text}': strconv.Atoi: parsing \"{text}\": invalid syntax");

    private static (PortRange? Range, string Protocol) Port(string text) =>
        text.Split('/') is [var ports, var protocol] ? (PortRange.Parse(ports), protocol.Length > 0 ? protocol : "tcp")
            : (PortRange.Parse(text), "tcp");

    private static List<(PortRange Range, string Protocol)> Ports(ApiFilters filters, string key) =>
    [
        .. filters.Values(key).Select(text => Port(text) is ({ } range, var protocol) ? (range, protocol)
            : throw new ApiException(400, $"invalid filter '{key}={text}': give a port or a range, such as 80 or 8000-8080/udp")),
    ];

    private static bool Covers(List<(PortRange Range, string Protocol)> wanted, long port, string protocol) =>
        wanted.Exists(one => one.Protocol == protocol && port >= one.Range.First && port <= one.Range.Last);
}
