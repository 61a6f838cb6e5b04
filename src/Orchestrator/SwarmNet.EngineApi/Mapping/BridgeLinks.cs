using SwarmNet.Engine.Containers;

namespace SwarmNet.EngineApi.Mapping;

/// <summary><c>--link</c> on the default bridge, where Docker looks up the linked container when it creates the other.</summary>
internal static class BridgeLinks
{
    private const int MaxSharingDepth = 64;

    /// <param name="config">The container that is to be made.</param>
    /// <param name="find">Finds a container by its name or id, or throws.</param>
    /// <exception cref="ConversionException">A link leads to the host's network.</exception>
    public static ContainerConfig Bind(ContainerConfig config, Func<string, ContainerRecord> find)
    {
        var request = config.Host.RequestOf("bridge");
        if (config.Host.NetworkMode is not ("default" or "bridge") || request.Links.Count == 0)
        {
            return config;
        }

        request = request with { Links = [.. request.Links.Select(link => Bind(link, find))] };
        var networks = new Dictionary<string, EndpointRequest>(config.Host.Networks) { ["bridge"] = request };
        return config with { Host = config.Host with { Networks = networks } };
    }

    /// <summary>Warnings about bound links that do not resolve yet. Docker refuses to start such a container.</summary>
    public static IEnumerable<string> Warnings(ContainerConfig config, Func<string, ContainerRecord> find) =>
        from link in config.Host.NetworkMode is "default" or "bridge" ? config.Host.RequestOf("bridge").Links : []
        where !Runtime.ContainerJson.EndpointsOf(find(link.Container)).Any(end => end.Network == "bridge")
        select $"The link to {link.Container} does not resolve, because that container is not on the default bridge. "
            + "Connect it to the network bridge, or use its network.";

    /// <summary>A link to a container that shares another's network leads to the owner of that network.</summary>
    private static ContainerLink Bind(ContainerLink link, Func<string, ContainerRecord> find)
    {
        var other = find(link.Container);
        for (var depth = 0; other.Config.Host.NetworkMode.Split(':', 2) is ["container", var owner]; depth++)
        {
            other = depth < MaxSharingDepth ? find(owner)
                : throw new ConversionException($"cannot link to {link.Container}: none of the containers that share its network owns one");
        }

        return other.Config.Host.NetworkMode == "host" ? throw new ConversionException(ContainerConfigJson.HostAndLinks)
            : link with { Container = other.Name, Hostname = other.Hostname };
    }
}
