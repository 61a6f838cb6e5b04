using System.Globalization;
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
            Dir = body.String("WorkingDir"),
            Tty = body.Bool("Tty"),
            OpenStdin = body.Bool("OpenStdin"),
            StopSignal = body.String("StopSignal"),
            StopGracePeriod = body.OptionalInt64("StopTimeout", "int") is { } seconds ? GoTime.Duration(seconds * 1_000_000_000) : null,
            Healthcheck = body.Object("Healthcheck", "HealthConfig") is { } health ? ContainerSpecJson.ReadHealth(health) : null,
        };
        if (spec.Image.Length == 0)
        {
            throw new ConversionException("no image specified: the field Image is missing");
        }

        spec.Labels.Add(body.Map("Labels"));
        spec.Env.Add(body.Strings("Env"));
        var (entrypoint, command) = (body.Words("Entrypoint"), body.Words("Cmd"));

        // An empty one takes the image's away: what follows is then the whole command line.
        var isCleared = entrypoint is [""];
        spec.Command.Add(isCleared ? command : entrypoint);
        spec.Args.Add(isCleared ? [] : command);
        foreach (var target in body.Object("Volumes", "Volumes")?.Names() ?? [])
        {
            spec.Mounts.Add(new Mount { Type = Mount.Types.MountType.Volume, Target = target });
        }

        var ports = (body.Object("ExposedPorts", "PortSet")?.Names() ?? []).Select(Port).ToList();
        var config = new ContainerConfig
        {
            Name = name,
            Spec = spec,
            Host = new HostOptions
            {
                Domainname = body.String("Domainname"),
                StdinOnce = body.Bool("StdinOnce"),
                ExposedPorts = [.. ports.Select(port => string.Create(CultureInfo.InvariantCulture, $"{port.Number}/{port.Protocol}"))],
            },
        };
        var host = body.Object("HostConfig", "HostConfig") ?? GoObject.Parse("{}"u8.ToArray(), "HostConfig");
        config = HostConfigJson.Read(host, config);
        if (host.Bool("PublishAllPorts"))
        {
            var exposed = ports.Concat((image(spec.Image).Config.Config?.ExposedPorts?.Keys ?? []).Select(Port)).Distinct();
            config = config with
            {
                Host = config.Host with
                {
                    Ports = [.. config.Host.Ports, .. exposed.Where(p => !config.Host.Ports.Any(b => (b.ContainerPort, b.Protocol) == p)).Select(p => new PortBinding(p.Number, p.Protocol, "", 0))],
                },
            };
        }

        return config with { Host = config.Host with { Networks = ReadEndpoints(body, host, config.Host.NetworkMode) } };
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
    public static EndpointRequest ReadEndpoint(GoObject? settings)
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

        return new EndpointRequest
        {
            Aliases = body.Strings("Aliases"),
            IPv4Address = addresses?.String("IPv4Address") ?? "",
            IPv6Address = addresses?.String("IPv6Address") ?? "",
            MacAddress = ReadMac(body),
            Links = [.. body.Strings("Links").Select(ReadLink)],
        };
    }

    public static Dictionary<string, EndpointRequest> ReadEndpoints(GoObject body, GoObject host, string mode)
    {
        var requests = body.Object("NetworkingConfig", "NetworkingConfig")?.Object("EndpointsConfig", "EndpointsConfig") is { } endpoints
            ? endpoints.Names().ToDictionary(network => network == "default" ? "bridge" : network, network => ReadEndpoint(endpoints.Object(network, "EndpointSettings"))) : [];

        // What older clients say of the container as a whole is about its first network.
        var (mac, links) = (ReadMac(body), host.Strings("Links").Select(ReadLink).ToList());
        if (mac.Length > 0 || links.Count > 0)
        {
            var main = mode == "default" ? "bridge" : mode;
            if (main is "host" or "none" || main.StartsWith("container:", StringComparison.Ordinal))
            {
                throw new ConversionException($"conflicting options: links and MAC addresses need a network of the container's own, and not \"{main}\"");
            }

            var request = requests.GetValueOrDefault(main, new EndpointRequest());
            requests[main] = request with { MacAddress = request.MacAddress.Length > 0 ? request.MacAddress : mac, Links = [.. request.Links.UnionBy(links, link => link.Alias)] };
        }

        return requests;
    }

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
