using SwarmNet.Compose.Loading;
using SwarmNet.Compose.Schema;
using SwarmNet.Compose.Yaml;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Compose.Conversion;

/// <summary>Rewrites <c>network_mode: service:</c> as labels, a dependency, and a network that leads nowhere. Pure.</summary>
internal sealed class JoinedNetworks(Node model, Sources sources)
{
    // Compose or Docker refuses each of these beside another container's network.
    private static readonly string[] s_ownersOptions = ["networks", "ports", "hostname", "dns", "extra_hosts", "links", "mac_address"];
    private static readonly string[] s_idleOptions = ["dns_search", "dns_opt"];

    // With those of inactive profiles.
    private readonly Node _declared = sources.AllServices ?? Node.Map(model.At);

    /// <summary>The service that one names in its <c>network_mode</c>, also by its container's name; null if it names none.</summary>
    public static string? TargetOf(Node services, Node? service) => service?["network_mode"]?.Text?.Split(':', 2) switch
    {
        ["service", var name] => name,
        ["container", var name] => services.Entries.FirstOrDefault(other => other.Value["container_name"]?.Text == name).Key,
        _ => null,
    };

    public Node Apply()
    {
        var members = (model["services"]?.Entries.Keys ?? []).Where(name => TargetOf(name) is not null).ToLookup(OwnerOf);
        return model.With(("services", model["services"]?.Select((name, service) =>
        {
            if (service["network_mode"]?.Text?.Split(':') is ["service" or "container", _, ..] && sources.IsSelected(name))
            {
                Check(name, service);
                return AsJoining(name, service);
            }

            return members.Contains(name) ? AsOwner(service, members[name].Append(name)) : service;
        })));
    }

    private static bool IsStated(Node? option) => option is { Text.Length: > 0 } or { Items.Count: > 0 } or { Entries.Count: > 0 };

    private static bool MayChangeNetwork(Node service) => service["privileged"]?.Text == "true" || (service["cap_add"]?.Items ?? [])
        .Any(name => name.Text!.ToUpperInvariant().Replace("CAP_", "", StringComparison.Ordinal) is "ALL" or "NET_ADMIN" or "SYS_ADMIN");

    private static Node Labelled(Node service, LabelDefinition label, string value) =>
        service.With(("labels", (service["labels"] ?? Node.Map(service.At)).With((label.Name, Node.Scalar(service.At, value)))));

    private string? TargetOf(string name) => TargetOf(_declared, _declared[name]);

    /// <summary>The end of a chain of services that each join the next; null for a circle.</summary>
    private string? OwnerOf(string name)
    {
        for (var step = 0; step < StartOrder.MaxChain; step++)
        {
            if (TargetOf(name) is not { } next)
            {
                return name;
            }

            name = next;
        }

        return null;
    }

    private void Check(string name, Node service)
    {
        var (mode, target) = (service["network_mode"]!, TargetOf(name));
        var problem = target switch
        {
            null => "a task can only use the network of a service of its own project: add that container's service with \"include\"",
            _ when _declared[target] is null => $"the project has no service {target}{Spelling.Suggest(target, _declared.Entries.Keys)}",
            _ when model["services"]![target] is null => $"{target} is left out: activate its profile",
            _ when OwnerOf(name) is null => "these services use each other's networks in a circle: give one a network of its own",
            _ => null,
        };
        if (problem is not null)
        {
            throw Shape.Error(mode.KeyAt, $"services.{name}.network_mode", problem);
        }

        if (Array.Find(s_ownersOptions, key => IsStated(service[key])) is { } key)
        {
            throw Shape.Error(
                service[key]!.KeyAt, $"services.{name}.{key}", $"{name} uses the network of {target}: move this option to {OwnerOf(name)}");
        }

        foreach (var idle in s_idleOptions.Where(key => IsStated(service[key])))
        {
            sources.Warn(service[idle]!.KeyAt, $"services.{name}.{idle} is ignored: it has the resolv.conf of {OwnerOf(name)}");
        }
    }

    private Node AsJoining(string name, Node service)
    {
        var (mode, target) = (service["network_mode"]!, TargetOf(name)!);
        var dependencies = service["depends_on"] ?? Node.Map(service.At);
        var dependency = dependencies[target] ?? Node.Map(mode.At, ("condition", mode.Part("service_started")));
        return Labelled(service, KnownLabels.NetworkOf, ProjectNames.OfService(model["name"]?.Text ?? "", OwnerOf(name)!))
            .With(("network_mode", mode.Part("none")), ("depends_on", dependencies.With((target, dependency))));
    }

    /// <summary>The routing mesh answers by an interface and routing rules of its own, which a VPN's rules would override.</summary>
    private Node AsOwner(Node service, IEnumerable<string> members)
    {
        var ports = members.Any(name => MayChangeNetwork(_declared[name]!))
            ? service["ports"]?.Select((_, port) => port.With(("mode", port.Part("host"))))
            : service["ports"];
        return Labelled(service, KnownLabels.SharesNetwork, "true").With(("ports", ports));
    }
}
