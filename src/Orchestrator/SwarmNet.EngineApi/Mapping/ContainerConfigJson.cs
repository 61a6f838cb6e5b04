using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.EngineApi.Json;
using SwarmNet.Netlink.Route;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>The body of <c>POST /containers/create</c>.</summary>
internal static partial class ContainerConfigJson
{
    public const string HostAndLinks =
        "conflicting options: host type networking can't be used with links. This would result in undefined behavior";

    private static readonly string[] s_healthTimes = ["Interval", "Timeout", "StartPeriod", "StartInterval"];

    /// <summary>Reads it. Throws <see cref="ConversionException"/> and <see cref="GoJsonException"/>.</summary>
    /// <param name="name">Name without a slash; empty for one that the engine finds.</param>
    /// <param name="body">The body.</param>
    /// <param name="image">Finds the image, whose ports are published when all are asked for.</param>
    public static ContainerConfig Read(string name, GoObject body, Func<string, ImageRecord> image)
    {
        CheckName(name);
        var spec = new ContainerSpec
        {
            Image = body.String("Image"),
            Hostname = body.String("Hostname"),
            User = body.String("User"),
            Dir = WorkingFolder(body.String("WorkingDir")),
            Tty = body.Bool("Tty"),
            OpenStdin = body.Bool("OpenStdin"),
            StopSignal = body.String("StopSignal"),
            StopGracePeriod = body.OptionalInt64("StopTimeout", "int") is { } seconds
                ? GoTime.Duration(Math.Clamp(seconds, -1, int.MaxValue) * 1_000_000_000) : null,
            Healthcheck = body.Object("Healthcheck", "HealthConfig") is { } health ? ContainerSpecJson.ReadHealth(health) : null,
        };
        if (spec.Image.Length == 0)
        {
            throw new ConversionException(
                body.Names().Count == 0 ? "config cannot be empty in order to create a container"
                : body.Words("Cmd").Count + body.Words("Entrypoint").Count == 0
                    ? "no command specified, and no image: the field Image is missing"
                : "no image specified: the field Image is missing");
        }

        spec.Labels.Add(body.Map("Labels"));
        spec.Env.Add(body.Strings("Env"));
        var (entrypoint, command) = (body.Words("Entrypoint"), body.Words("Cmd"));

        // An empty one takes the image's away, and [""] its command too. What follows is then the whole command line.
        var isCleared = body.Has("Entrypoint") && entrypoint is [] or [""];
        if (isCleared && command.Count == 0)
        {
            command = entrypoint is [] && image(spec.Image).Config.Config?.Cmd is { Count: > 0 } own ? [.. own]
                : throw new ConversionException("no command specified");
        }

        spec.Command.Add(isCleared ? command : entrypoint);
        spec.Args.Add(isCleared ? [] : command);
        var host = body.Object("HostConfig", "HostConfig") ?? GoObject.Empty;
        spec.Mounts.Add(ContainerMountsJson.Read(body, host));
        var ports = (body.Object("ExposedPorts", "PortSet")?.Names() ?? []).Select(Port).ToList();
        var config = new ContainerConfig
        {
            Name = name,
            Spec = spec,
            Host = new HostOptions
            {
                Domainname = body.String("Domainname"),
                Shell = body.Strings("Shell"),
                RefusesDefaultAliases = true,
                StdinOnce = body.Bool("StdinOnce"),
                ExposedPorts = [.. ports.Select(port => string.Create(CultureInfo.InvariantCulture, $"{port.Number}/{port.Protocol}"))],
            },
        };
        config = HostConfigJson.Read(host, config);
        CheckConflicts(body, host, config);
        if (host.Bool("PublishAllPorts"))
        {
            var bound = config.Host.Ports.Select(binding => (binding.ContainerPort, binding.Protocol));
            var exposed = ports.Concat((image(spec.Image).Config.Config?.ExposedPorts?.Keys ?? []).Select(Port)).Except(bound);
            config = config with
            {
                Host = config.Host with
                {
                    Ports = [.. config.Host.Ports, .. exposed.Select(port => new PortBinding(port.Item1, port.Protocol, "", 0))],
                },
            };
        }

        var options = body.Bool("NetworkDisabled") ? config.Host with { NetworkMode = "none", Ports = [] }
            : WithNetworks(config.Host, body, host);
        var isOnNone = options.IsOnNone || config.Host.NetworkMode == "none";
        return config with { Host = options with { Sent = SentFields.Read(body, host), IsOnNone = isOnNone } };
    }

    /// <summary>
    /// The mode that takes effect. As in Docker, a request that lists endpoints gets only those, and not the network of its mode too
    /// (moby <c>updateContainerNetworkSettings</c>).
    /// </summary>
    public static string EffectiveMode(GoObject body, string mode)
    {
        if (mode is "host" or "none" || mode.StartsWith("container:", StringComparison.Ordinal))
        {
            return mode;
        }

        var listed = (EndpointsOf(body)?.Names() ?? []).Select(NetworkOf).ToList();
        if (listed.Count == 0 || listed.Contains(NetworkOf(mode)))
        {
            return mode;
        }

        if (listed.Contains("none"))
        {
            return "none";
        }

        // Only the mode can give a container the host's network.
        return listed.Find(network => network != "host") ?? mode;
    }

    /// <summary>Throws unless the name is empty or one that a container can have.</summary>
    public static void CheckName(string name)
    {
        if (name.Length > 0 && !Name().IsMatch(name))
        {
            throw new ConversionException($"Invalid container name ({name}), only [a-zA-Z0-9][a-zA-Z0-9_.-] are allowed");
        }
    }

    /// <summary>What is wanted of an end of a network; also of <c>POST /networks/ID/connect</c>.</summary>
    public static EndpointRequest ReadEndpoint(string network, GoObject? settings, bool refusesDefaultAliases = true)
    {
        if (settings is not { } body)
        {
            return new EndpointRequest();
        }

        var addresses = body.Object("IPAMConfig", "EndpointIPAMConfig");
        if (addresses?.HasItems("LinkLocalIPs") == true)
        {
            throw new ConversionException("link-local addresses of a container cannot be chosen: its others can");
        }

        if (body.HasItems("DriverOpts"))
        {
            throw new ConversionException($"driver options of a container's end of a network are not supported: {string.Join(", ", body.Map("DriverOpts").Keys)}");
        }

        if (network is "default" or "bridge" or "host" or "none"
            && addresses?.String("IPv4Address") + addresses?.String("IPv6Address") != "")
        {
            throw new ConversionException("user specified IP address is supported on user defined networks only");
        }

        if (refusesDefaultAliases && network is "default" or "bridge" or "host" or "none" && body.HasItems("Aliases"))
        {
            throw new ConversionException("network-scoped alias is supported only for containers in user defined networks");
        }

        return new EndpointRequest
        {
            Aliases = body.Strings("Aliases"),
            GatewayPriority = body.Int64("GwPriority", "int"),
            IPv4Address = ReadAddress(addresses, "IPv4", AddressFamily.InterNetwork),
            IPv6Address = ReadAddress(addresses, "IPv6", AddressFamily.InterNetworkV6),
            MacAddress = ReadMac(body),
            Links = [.. body.Strings("Links").Select(ReadLink)],
        };
    }

    public static Dictionary<string, EndpointRequest> ReadEndpoints(GoObject body, GoObject host, string mode)
    {
        var requests = EndpointsOf(body) is { } endpoints
            ? endpoints.Names().ToDictionary(NetworkOf,
                network => ReadEndpoint(network, endpoints.Object(network, "EndpointSettings"))) : [];

        // What older clients say of the container as a whole is about its first network.
        var (mac, links) = (ReadMac(body), host.Strings("Links").Select(ReadLink).ToList());
        if (mac.Length > 0 || links.Count > 0)
        {
            var main = NetworkOf(mode);
            if (main is "host" or "none" || main.StartsWith("container:", StringComparison.Ordinal))
            {
                throw new ConversionException(
                    links.Count == 0 ? $"conflicting options: mac-address and the network mode {main}"
                    : main == "host" ? HostAndLinks
                    : main == "none" ? "conflicting options: links need a network, and the network mode is none"
                    : "conflicting options: container type network can't be used with links. This would result in undefined behavior");
            }

            var request = requests.GetValueOrDefault(main, new EndpointRequest());
            requests[main] = request with { MacAddress = request.MacAddress.Length > 0 ? request.MacAddress : mac, Links = [.. request.Links.UnionBy(links, link => link.Alias)] };
        }

        return requests;
    }

    private static GoObject? EndpointsOf(GoObject body) =>
        body.Object("NetworkingConfig", "NetworkingConfig")?.Object("EndpointsConfig", "EndpointsConfig");

    private static string NetworkOf(string key) => key == "default" ? "bridge" : key;

    /// <summary><c>inspect</c> goes on showing the mode that was sent.</summary>
    private static HostOptions WithNetworks(HostOptions options, GoObject body, GoObject host)
    {
        var mode = EffectiveMode(body, options.NetworkMode);
        return options with
        {
            NetworkMode = mode,
            FirstNetworkMode = mode == options.NetworkMode ? null : options.NetworkMode,
            IsOnNone = mode == "none",
            Networks = ReadEndpoints(body, host, mode),
        };
    }

    private static string WorkingFolder(string path) => path.Length == 0 ? ""
        : path.StartsWith('/') && !path.Contains('\0', StringComparison.Ordinal) ? "/" + Path.GetFullPath(path).Trim('/')
        : throw new ConversionException($"the working directory '{path}' is invalid, it needs to be an absolute path");

    private static void CheckConflicts(GoObject body, GoObject host, ContainerConfig config)
    {
        var (spec, options) = (config.Spec, config.Host);
        var health = body.Object("Healthcheck", "HealthConfig") ?? GoObject.Empty;
        var problem = spec.Env.FirstOrDefault(variable => variable is "" or ['=', ..]) is { } nameless
            ? $"invalid environment variable: {nameless}"
            : s_healthTimes.FirstOrDefault(name => health.Int64(name) is not 0 and < 1_000_000) is { } time
                ? $"{time} in Healthcheck cannot be less than 1ms"
            : health.Int64("Retries") < 0 ? "Retries in Healthcheck cannot be negative"
            : spec.User.Split(':', 2).Concat(spec.Groups).Any(IsIdOutOfRange) ? "uids and gids must be in range 0-2147483647"
            : spec.Mounts.FirstOrDefault(IsVolumeInProc) is { } hidden ? $"{hidden.Target} cannot be mounted because it is inside /proc"
            : options.NetworkMode == "container:" + config.Name && config.Name.Length > 0 ? "cannot join own network namespace"
            : options.UTSMode == "host" && spec.Hostname.Length > 0 ? "conflicting options: hostname and the UTS mode"
            : options.NetworkMode is "container" or "container:" ? "Invalid network mode: invalid container format container:<name|id>"
            : !options.NetworkMode.StartsWith("container:", StringComparison.Ordinal) ? null
            : spec.Hostname.Length > 0 ? "conflicting options: hostname and the network mode"
            : host.HasItems("Dns") ? "conflicting options: dns and the network mode"
            : spec.Hosts.Count > 0 ? "conflicting options: custom host-to-IP mapping and the network mode"
            : options.Ports.Count > 0 || host.Bool("PublishAllPorts")
                ? "conflicting options: port publishing and the container type network mode"
            : null;
        if (problem is not null)
        {
            throw new ConversionException(problem);
        }
    }

    /// <summary>runc refuses this, and crun does not. Binds pass, because lxcfs replaces files there.</summary>
    private static bool IsVolumeInProc(Mount mount) => mount.Type == Mount.Types.MountType.Volume
        && (Runtime.ContainerJson.CleanPath(mount.Target) + "/").StartsWith("/proc/", StringComparison.Ordinal);

    private static bool IsIdOutOfRange(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var id) && id is < 0 or > int.MaxValue;

    private static string ReadAddress(GoObject? addresses, string version, AddressFamily family) =>
        addresses?.String(version + "Address") is not { Length: > 0 } text ? ""
        : IPAddress.TryParse(text, out var address) && address.AddressFamily == family && !address.IsIPv4MappedToIPv6 ? text
        : throw new ConversionException($"invalid {version} address: {text}");

    private static string ReadMac(GoObject body) => body.String("MacAddress") is not { Length: > 0 } text ? ""
        : MacAddress.TryParse(text, out var mac) && !mac.IsMulticast ? mac.ToString() : throw new ConversionException($"invalid MAC address: {text}");

    /// <summary><c>NAME</c>, <c>NAME:ALIAS</c>, or as they are shown: <c>/NAME:/OWN-NAME/ALIAS</c>.</summary>
    private static ContainerLink ReadLink(string text) => text.Split(':') switch
    {
        [{ Length: > 0 } name] => new ContainerLink(name.TrimStart('/'), name.TrimStart('/')),
        [{ Length: > 0 } name, { Length: > 0 } alias] => new ContainerLink(name.TrimStart('/'), alias.Split('/')[^1]),
        _ => throw new ConversionException($"bad format for links: {text}"),
    };

    /// <summary><c>80/tcp</c>; without a protocol it is TCP.</summary>
    public static (ushort Number, string Protocol) Port(string text)
    {
        var parts = text.Split('/');
        var protocol = parts.Length == 1 ? "tcp" : parts[1].ToLowerInvariant();
        return parts.Length <= 2 && ushort.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0 && protocol is "tcp" or "udp" or "sctp"
            ? (number, protocol) : throw new ConversionException($"invalid port specification: \"{text}\"");
    }

    [GeneratedRegex(@"^[a-zA-Z0-9][a-zA-Z0-9_.-]+\z")]
    private static partial Regex Name();
}
