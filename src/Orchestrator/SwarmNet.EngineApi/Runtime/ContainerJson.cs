using System.Globalization;
using System.Text.Json;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.EngineApi.Json;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>Containers as <c>GET /containers</c> shows them.</summary>
internal static class ContainerJson
{
    public static string StateWord(ContainerRecord container) => container.State.ToString().ToLowerInvariant();

    public static string NetworkModeOf(ContainerRecord container) =>
        container.Config.Host.FirstNetworkMode ?? container.Config.Host.NetworkMode;

    /// <summary>Writes it as lists have it.</summary>
    /// <param name="json">Where.</param>
    /// <param name="container">The container.</param>
    /// <param name="now">For how long it has been so.</param>
    /// <param name="details">What only the list of containers shows.</param>
    /// <param name="changedBytes">What it has written to its own files; null when nobody asks.</param>
    /// <param name="imageBytes">The size of its image.</param>
    public static void WriteSummary(
        Utf8JsonWriter json, ContainerRecord container, DateTimeOffset now, long? changedBytes = null, long imageBytes = 0,
        ListDetails? details = null)
    {
        json.WriteStartObject();
        json.WriteString("Id", container.Id);
        json.StringList("Names", ["/" + container.Name, .. details?.LinkNames[container.Name] ?? []]);
        json.WriteString("Image", details?.ImageName(container) ?? container.Image);
        json.WriteString("ImageID", container.ImageId);
        json.WriteString("Command", string.Join(' ', container.Command.Select(Quote)));
        json.WriteNumber("Created", container.Created.ToUnixTimeSeconds());
        WritePorts(json, container);
        if (changedBytes is { } bytes)
        {
            json.WriteNumber("SizeRw", bytes);
            json.WriteNumber("SizeRootFs", imageBytes + Math.Max(bytes, 0));
        }

        json.Map("Labels", container.Labels);
        json.WriteString("State", StateWord(container));
        json.WriteString("Status", ContainerStatusText.Of(container, now));
        if (details?.HasHealth == true)
        {
            json.WriteStartObject("Health");
            json.WriteString("Status", container.Health.Length > 0 ? container.Health : "none");
            json.WriteNumber("FailingStreak", container.HealthFailures);
            json.WriteEndObject();
        }

        json.WriteStartObject("HostConfig");
        json.WriteString("NetworkMode", NetworkModeOf(container));
        json.MapIfAny("Annotations", details?.HasAnnotations == true ? [.. container.Config.Host.Annotations] : []);
        json.WriteEndObject();
        json.WriteStartObject("NetworkSettings");
        WriteNetworks(json, container);
        json.WriteEndObject();
        WriteMounts(json, container);
        json.WriteEndObject();
    }

    /// <summary>Writes its ports as lists have them.</summary>
    public static void WritePorts(Utf8JsonWriter json, ContainerRecord container)
    {
        var exposed = UnpublishedOf(container).Select(text => text.Split('/')).Select(parts =>
            new PortBinding(ushort.TryParse(parts[0], CultureInfo.InvariantCulture, out var number) ? number
                : default, parts.ElementAtOrDefault(1) ?? "tcp", "", 0));
        json.List("Ports", container.Ports.Concat(exposed), static (json, port) =>
        {
            json.WriteStartObject();
            json.StringIfAny("IP", port.HostPort == 0 ? "" : port.HostIp.Length > 0 ? port.HostIp : "0.0.0.0");
            json.WriteNumber("PrivatePort", port.ContainerPort);
            json.NumberIfAny("PublicPort", (long)port.HostPort);
            json.WriteString("Type", port.Protocol);
            json.WriteEndObject();
        });
    }

    public static void Write(
        Utf8JsonWriter json, ContainerRecord container, ImageConfig? image = null, IReadOnlyList<string>? execIds = null,
        bool oldAliases = false)
    {
        json.WriteStartObject();
        json.WriteString("Id", container.Id);
        json.WriteString("Created", GoTime.Format(container.Created));
        json.WriteString("Path", container.Command.Count > 0 ? container.Command[0] : "");
        json.StringList("Args", container.Command.Skip(1));
        WriteState(json, container);
        json.WriteString("Image", container.ImageId);
        var folder = Path.GetDirectoryName(container.LogFolder);
        foreach (var (name, file) in new[] { ("ResolvConfPath", "resolv.conf"), ("HostnamePath", "hostname"), ("HostsPath", "hosts") })
        {
            // As in Docker, they show from the first attempt to start.
            json.WriteString(name, folder is null || container is { StartedAt: null, Error: "" } ? "" : Path.Combine(folder, file));
        }

        var log = folder is null ? null : Path.Combine(folder, container.Id + "-json.log");
        json.WriteString("LogPath", File.Exists(log) ? log : "");
        json.WriteString("Name", "/" + container.Name);
        json.WriteNumber("RestartCount", container.Restarts);
        json.WriteString("Driver", "overlayfs");
        json.WriteString("Platform", "linux");
        json.WriteString("MountLabel", "");
        json.WriteString("ProcessLabel", "");
        json.StringListOrNull("ExecIDs", execIds is { Count: > 0 } ? execIds : null);
        json.WriteStartObject("GraphDriver");
        json.Map("Data", [new("UpperDir", container.ChangesFolder)]);
        json.WriteString("Name", "overlayfs");
        json.WriteEndObject();
        HostConfigWriter.Write(json, container);
        WriteMounts(json, container);
        ContainerConfigWriter.Write(json, container, image);
        json.WriteStartObject("NetworkSettings");
        var sandbox = container is { Pid: > 0, Config.Host.NetworkMode: "host" } ? $"/proc/{container.Pid}/ns/net"
            : container.NetworkNamespace;
        json.WriteString("SandboxID", sandbox.Length > 0 ? container.Id : "");
        json.WriteString("SandboxKey", sandbox);
        WriteBindings(json, "Ports", container.Ports, "0.0.0.0", UnpublishedOf(container));
        var first = container is { IsRunning: true, Endpoints.Count: > 0 }
            ? container.Endpoints.FirstOrDefault(end => end.Network == "bridge", container.Endpoints[0]) : null;
        json.WriteString("EndpointID", first?.Network == "bridge" ? container.Id : "");
        var (address, length) = Split(first?.Addresses, isIPv6: false);
        json.WriteString("Gateway", first?.Gateway ?? "");
        json.WriteString("IPAddress", address);
        json.WriteNumber("IPPrefixLen", length);
        json.WriteString("MacAddress", first?.MacAddress ?? "");
        var (address6, length6) = Split(first?.Addresses, isIPv6: true);
        json.WriteString("IPv6Gateway", first?.IPv6Gateway ?? "");
        json.WriteString("GlobalIPv6Address", address6);
        json.WriteNumber("GlobalIPv6PrefixLen", length6);
        WriteNetworks(json, container, oldAliases);
        json.WriteEndObject();
        json.WriteEndObject();
    }

    /// <summary>Ports by what the container calls them.</summary>
    public static void WriteBindings(
        Utf8JsonWriter json, string name, IEnumerable<PortBinding> ports, string hostAddress, IEnumerable<string>? unpublished = null)
    {
        json.WriteStartObject(name);
        foreach (var port in unpublished ?? [])
        {
            json.WriteNull(port);
        }

        foreach (var group in ports.GroupBy(port => string.Create(CultureInfo.InvariantCulture, $"{port.ContainerPort}/{port.Protocol}")))
        {
            json.List(group.Key, group, (json, port) =>
            {
                json.WriteStartObject();
                json.WriteString("HostIp", port.HostIp.Length > 0 ? port.HostIp : hostAddress);
                json.WriteString("HostPort", port.HostPort == 0 ? ""
                    : port.LastHostPort > 0 ? $"{port.HostPort}-{port.LastHostPort}" : $"{port.HostPort}");
                json.WriteEndObject();
            });
        }

        json.WriteEndObject();
    }

    private static void WriteState(Utf8JsonWriter json, ContainerRecord container)
    {
        json.WriteStartObject("State");
        json.WriteString("Status", StateWord(container));
        json.WriteBoolean("Running", container.IsRunning || container.State == ContainerState.Restarting);
        json.WriteBoolean("Paused", container.State == ContainerState.Paused);
        json.WriteBoolean("Restarting", container.State == ContainerState.Restarting);
        json.WriteBoolean("OOMKilled", container.IsOutOfMemory);
        json.WriteBoolean("Dead", false);
        json.WriteNumber("Pid", container.Pid);
        json.WriteNumber("ExitCode", container.ExitCode);
        json.WriteString("Error", container.Error);
        json.WriteString("StartedAt", container.StartedAt is { } started ? GoTime.Format(started) : GoTime.Zero);
        var finished = container.FinishedAt ?? container.PreviousFinishedAt;
        json.WriteString("FinishedAt", finished is { } end ? GoTime.Format(end) : GoTime.Zero);
        if (container.Health.Length > 0)
        {
            json.WriteStartObject("Health");
            json.WriteString("Status", container.Health);
            json.WriteNumber("FailingStreak", container.HealthFailures);
            json.List("Log", container.HealthProbes, static (json, probe) =>
            {
                json.WriteStartObject();
                json.WriteString("Start", GoTime.Format(probe.Start));
                json.WriteString("End", GoTime.Format(probe.End));
                json.WriteNumber("ExitCode", probe.ExitCode);
                json.WriteString("Output", probe.Output);
                json.WriteEndObject();
            });
            json.WriteEndObject();
        }

        json.WriteEndObject();
    }

    /// <summary>Writes the networks that it is on. Before API 1.45, its short ID and host name are among the aliases.</summary>
    public static void WriteNetworks(Utf8JsonWriter json, ContainerRecord container, bool oldAliases = false)
    {
        json.WriteStartObject("Networks");
        foreach (var endpoint in EndpointsOf(container))
        {
            var request = container.Config.Host.RequestOf(endpoint.Network, endpoint.NetworkId);
            var (address, length) = Split(endpoint.Addresses, isIPv6: false);
            var (address6, length6) = Split(endpoint.Addresses, isIPv6: true);
            json.WriteStartObject(endpoint.Network);
            if (request.IPv4Address.Length + request.IPv6Address.Length > 0)
            {
                json.WriteStartObject("IPAMConfig");
                json.StringIfAny("IPv4Address", request.IPv4Address);
                json.StringIfAny("IPv6Address", request.IPv6Address);
                json.WriteEndObject();
            }
            else
            {
                json.WriteNull("IPAMConfig");
            }

            json.StringListOrNull("Links", request.Links.Count > 0 ? request.Links.Select(link => $"{link.Container}:{link.Alias}") : null);
            var aliases = request.Aliases.Count > 0 ? request.Aliases : endpoint.Aliases;
            var isNamed = endpoint.Network is not ("bridge" or "host" or "none");

            // The aliases of a task's network belong to its service.
            var own = container.Config.Owner.Length == 0 ? aliases : [];
            var shown = oldAliases && isNamed ? [.. own.Union([container.Id[..12], container.Hostname])] : own;
            json.StringListOrNull("Aliases", shown.Count > 0 ? shown : null);
            string[] names = [container.Name, .. aliases, container.Id[..12], container.Hostname];
            json.StringListOrNull("DNSNames", isNamed ? names.Distinct() : null);
            json.WriteString("NetworkID", endpoint.NetworkId);
            json.WriteString("EndpointID", container.IsRunning ? container.Id : "");
            json.WriteString("Gateway", endpoint.Gateway);
            json.WriteString("IPAddress", address);
            json.WriteNumber("IPPrefixLen", length);
            json.WriteString("IPv6Gateway", endpoint.IPv6Gateway);
            json.WriteString("GlobalIPv6Address", address6);
            json.WriteNumber("GlobalIPv6PrefixLen", length6);
            json.WriteString("MacAddress", endpoint.MacAddress.Length > 0 ? endpoint.MacAddress : request.MacAddress);
            json.WriteNull("DriverOpts");
            json.WriteNumber("GwPriority", request.GatewayPriority);
            json.WriteEndObject();
        }

        json.WriteEndObject();
    }

    /// <summary>Its ends of networks; of one that does not run those that it will have.</summary>
    public static IEnumerable<ContainerEndpoint> EndpointsOf(ContainerRecord container)
    {
        var host = container.Config.Host;

        // In a Docker Engine, a task has the mode "none" and endpoints of ours.
        return host is { NetworkMode: "none", IsOnNone: false, FirstNetworkMode: not null } ? []
            : host.IsOnNone || (host.NetworkMode == "none" && container.Endpoints.Count == 0)
                ? [container.Endpoints.FirstOrDefault(end => end.Network == "none", new ContainerEndpoint("none", "", []))]
            : container.IsRunning || container.Config.Owner.Length > 0
                ? container.Endpoints.Where(end => end is not { Lease: not null, Addresses.Count: 0 })
            : host.NetworkMode.StartsWith("container:", StringComparison.Ordinal) ? []
            : host.Networks.Keys.Prepend(host.NetworkMode == "default" ? "bridge" : host.NetworkMode).Distinct()
                .Select(name => new ContainerEndpoint(name, container.Endpoints.FirstOrDefault(e => e.Network == name)?.NetworkId ?? "", []));
    }

    /// <summary>A mount's path as Docker shows it: without dots, repeated slashes or a slash at the end.</summary>
    /// <remarks>An image may name a volume with a zero byte, for which <see cref="Path.GetFullPath(string)"/> throws.</remarks>
    public static string CleanPath(string path) => path.StartsWith('/') && !path.Contains('\0', StringComparison.Ordinal)
        ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(path))
        : path;

    private static void WriteMounts(Utf8JsonWriter json, ContainerRecord container) =>
        json.List("Mounts", container.MountPoints.Where(mount => !container.Config.Host.Tmpfs.ContainsKey(mount.Destination)),
            (json, mount) =>
        {
            json.WriteStartObject();
            json.WriteString("Type", mount.Type);
            json.StringIfAny("Name", mount.Volume);
            json.WriteString("Source", CleanPath(mount.Source));
            json.WriteString("Destination", CleanPath(mount.Destination));
            if (mount.Type == "volume")
            {
                json.WriteString("Driver", mount.Driver ?? "local");
            }

            json.WriteString("Mode", ModeOf(container, mount));
            json.WriteBoolean("RW", !mount.IsReadOnly);
            json.WriteString("Propagation", mount.Type == "bind" ? mount.Propagation : "");
            json.WriteEndObject();
        });

    /// <summary>
    /// The options of a bind as they were written. Docker says "z" for a volume without any, unless only <c>Volumes</c> names it.
    /// </summary>
    private static string ModeOf(ContainerRecord container, MountPoint mount)
    {
        var sent = container.Config.Host.Sent;
        var bind = Sent("Binds").Select(text => text.ToString().Split(':'))
            .FirstOrDefault(parts => parts.ElementAtOrDefault(1) == mount.Destination);
        var isNamed = bind is not null
            || Sent("Mounts").Any(m => m.TryGetProperty("Target", out var target) && target.ValueEquals(mount.Destination));
        return bind?.ElementAtOrDefault(2) ?? (mount.Type == "volume" && isNamed ? "z" : "");

        IEnumerable<JsonElement> Sent(string name) => sent.GetValueOrDefault(name) is ['[', ..] raw
            ? JsonElement.Parse(raw).EnumerateArray().Where(item => item.ValueKind != JsonValueKind.Null) : [];
    }

    /// <summary>Ports that a running container exposes on a network of its own, and does not publish.</summary>
    private static IEnumerable<string> UnpublishedOf(ContainerRecord container) =>
        container.NetworkNamespace.Length == 0 || container.Endpoints is [] or [{ Network: "none" }] ? []
            : container.ExposedPorts.Except(container.Ports.Select(port => $"{port.ContainerPort}/{port.Protocol}"));

    /// <summary>The first address of a family, and the length of its prefix.</summary>
    private static (string Address, int Length) Split(IReadOnlyList<string>? addresses, bool isIPv6) =>
        addresses?.FirstOrDefault(a => a.Contains(':', StringComparison.Ordinal) == isIPv6)?.Split('/') is [var address, var length]
            && int.TryParse(length, NumberStyles.None, CultureInfo.InvariantCulture, out var bits) ? (address, bits) : ("", 0);

    private static string Quote(string argument) =>
        argument.AsSpan().ContainsAny(" \t\"'") ? "'" + argument.Replace("'", "'\\''", StringComparison.Ordinal) + "'" : argument;
}

/// <summary>What a list shows of a container beyond its own record.</summary>
/// <param name="LinkNames">The names <c>/OTHER/ALIAS</c> that links give to containers, by their own names.</param>
/// <param name="HasAnnotations">Whether the client's version of the API has annotations in lists.</param>
/// <param name="HasHealth">Whether it has their health.</param>
/// <param name="ImageName">The name that a container was made from, or its image's ID if that name has moved.</param>
internal sealed record ListDetails(
    ILookup<string, string> LinkNames, bool HasAnnotations, bool HasHealth, Func<ContainerRecord, string> ImageName);
