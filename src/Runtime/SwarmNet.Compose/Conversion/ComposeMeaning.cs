using SwarmNet.Compose.Loading;
using SwarmNet.Compose.Schema;
using SwarmNet.Compose.Yaml;
using SwarmNet.Grammar;

namespace SwarmNet.Compose.Conversion;

/// <summary>
/// Rewrites a model so that a swarm gives it the meaning that it has under Docker Compose. The usual conversion follows. Pure.
/// </summary>
internal sealed class ComposeMeaning(Node model, Sources sources)
{
    private readonly Node _services = model["services"] ?? Node.Map(model.At);

    private readonly HashSet<string> _awaitedToEnd =
    [
        .. from service in model["services"]?.Entries.Values ?? []
           from dependency in service["depends_on"]?.Pairs() ?? []
           where dependency.Value!["condition"]?.Text == "service_completed_successfully"
           select dependency.Key,
    ];

    public static Node Apply(Node model, Sources sources)
    {
        new SingleHostOptions(model, sources).Check();
        model = new JoinedNetworks(model, sources).Apply();
        model = new BorrowedVolumes(model, sources).Apply();
        var meaning = new ComposeMeaning(model, sources);
        return model.With(
            ("services", meaning.Services()), ("networks", meaning.Networks()), ("volumes", meaning.Volumes()),
            ("secrets", meaning.Files("secrets")), ("configs", meaning.Files("configs")));
    }

    public static IEnumerable<string> NetworksOf(Node service) =>
        service["networks"]?.Entries is { Count: > 0 } own ? own.Keys
            : service["network_mode"]?.Text is "host" or "none" ? [] : ["default"];

    private static string OwnNetworkOf(string service) => $"{service}-none".Replace('.', '-');

    private static Node? Without(Node? map, string key) => map?.Kind == NodeKind.Map ? map.With((key, null)) : map;

    private static Node AsMap(Node? node, SourcePosition at) => node?.Kind == NodeKind.Map ? node : Node.Map(at);

    /// <summary>Each <c>SERVICE[:ALIAS]</c> of a service's <c>links</c>.</summary>
    private static IEnumerable<(string Target, string Alias, Node At)> LinksOf(Node service) =>
        (service["links"]?.Items ?? []).Select(link => (link.Text!.Split(':', 2), link))
            .Select(one => (one.Item1[0], one.Item1[^1], one.link));

    /// <summary>A swarm expands <c>{{…}}</c> in variables, and Compose passes it on.</summary>
    private static Node? Literal(Node? variables) => variables?.Select((_, value) =>
        value.Text?.Contains("{{", StringComparison.Ordinal) == true
            ? Node.Scalar(value.At, value.Text.Replace("{{", "{{\"{{\"}}", StringComparison.Ordinal)).InPlaceOf(value)
            : value);

    private Node Services() => _services.Select((name, node) =>
    {
        var service = AsMap(node, node.At);
        var isRestartStated = service["restart"] is not null || service["deploy"]?["restart_policy"] is not null;
        return service.With(
            ("networks", Attachments(name, service)),
            ("depends_on", Dependencies(name, service)),
            ("pull_policy", service["pull_policy"]?.Text == "build" ? null : service["pull_policy"]),
            ("healthcheck", service["healthcheck"]?.Select((key, value) => key == "test" ? HealthTest(name, value) : value)),
            ("environment", Literal(service["environment"])),
            ("volumes", service["volumes"]?.Select((_, mount) => Mount(mount))),
            ("network_mode", service["network_mode"]?.Text == "none" ? null : service["network_mode"]),

            // What exits with 0 stays ended. A task that fails is started again, because a swarm has more causes for that than one host.
            ("restart", isRestartStated ? Restart(name, service["restart"]) : Node.Scalar(service.At, "on-failure")),
            ("container_name", null), ("links", null), ("expose", null), ("develop", null), ("attach", null));
    });

    private Node? Restart(string name, Node? restart)
    {
        if (restart?.Text is not ("always" or "unless-stopped") || !_awaitedToEnd.Contains(name))
        {
            return restart;
        }

        sources.Warn(restart.At, $"services.{name}.restart counts as on-failure, because another service waits for it to complete");
        return restart.Part("on-failure");
    }

    /// <summary>The default driver is an overlay. A service without a network gets one of its own that leads nowhere.</summary>
    private Node Networks() => AsMap(model["networks"], model.At)
        .Select((_, network) => network["driver"]?.Text == "bridge" ? Without(network, "driver") : network)
        .With(_services.Entries.Where(service => service.Value["network_mode"]?.Text == "none").Select(service =>
            (OwnNetworkOf(service.Key), (Node?)Node.Map(service.Value.At, ("internal", Node.Scalar(service.Value.At, "true"))))));

    private Node? Volumes() => model["volumes"]?.Select((_, volume) => FolderOf(volume) is null ? WithPlainBind(volume) : null);

    /// <summary>Nodes take <c>o: bind</c> only alone, and the options that this removes change nothing.</summary>
    private static Node WithPlainBind(Node volume)
    {
        var options = volume["driver_opts"];
        var words = options?["o"]?.Text?.Split(',').Except(["rw", "defaults"]).ToList();
        var isFolder = volume["driver"]?.Text is null or "local" && options?["type"]?.Text is null or "" or "none";
        return isFolder && words is ["bind" or "rbind"]
            ? volume.With(("driver_opts", options!.With(("o", volume.Part(words[0])))))
            : volume;
    }

    /// <summary>A secret or config that no service uses need not have its file or variable.</summary>
    private Node? Files(string section)
    {
        var users = _services.Entries.Values.SelectMany(service => new[] { service, service["build"] });
        var used = users.SelectMany(user => user?[section]?.Items ?? []).Select(use => use["source"]?.Text).ToHashSet();
        return model[section]?.Select((key, file) => used.Contains(key) || !LacksContent(file) ? file : null);

        bool LacksContent(Node file) =>
            file["file"]?.Text is { } path ? !sources.Exists(path) : file["environment"] is { Resolved: null or "" };
    }

    /// <summary>Docker ignores the words after <c>NONE</c>, and passes those after a shell's line to that shell.</summary>
    private Node HealthTest(string name, Node test)
    {
        if (test.Items is [{ Text: "CMD-SHELL" }, _, _, ..] && sources.IsSelected(name))
        {
            sources.Warn(test.At, $"services.{name}.healthcheck.test runs only the first item after CMD-SHELL, as under Compose: "
                + "join the items into one, or write CMD");
            return Node.List(test.At, [test.Part("CMD")!, test.Part("/bin/sh")!, test.Part("-c")!, .. test.Items.Skip(1)]);
        }

        return test.Items is [{ Text: "NONE" } none, _, ..] ? Node.List(test.At, [none]) : test;
    }

    /// <summary>
    /// The project's folder that a named volume stands for through the local driver's options; null for any other volume.
    /// </summary>
    private string? FolderOf(Node? volume)
    {
        var options = volume?["driver_opts"];
        if (volume?["driver"]?.Text is not (null or "local") || options?["device"]?.Text is not { Length: > 0 } device
            || options["o"]?.Text?.Split(',').Any(word => word is "bind" or "rbind") != true || device[0] == '~')
        {
            return null;
        }

        var path = Path.TrimEndingDirectorySeparator(LocalPath.Full(device, sources.Folder));
        if (!LocalPath.IsAbsolute(device))
        {
            sources.RelativeBinds.Add(path);
        }

        return sources.IsOfProject(path) ? path : null;
    }

    /// <summary>Labels for SELinux and hints for macOS have no effect on the nodes' own folders.</summary>
    private Node Mount(Node mount)
    {
        if (mount["type"]?.Text == "volume" && FolderOf(model["volumes"]?[mount["source"]?.Text ?? ""]) is { } folder)
        {
            var source = LocalPath.Join(folder, mount["volume"]?["subpath"]?.Text);
            sources.RelativeBinds.Add(source);
            mount = mount.With(("type", mount.Part("bind")), ("source", mount.Part(source)), ("volume", null));
        }

        if (mount["type"]?.Text == "bind" && mount["source"]?.Text is { } given && !sources.IsOfProject(given)
            && sources.Options.ResolveBindSource(given) is var resolved && sources.IsOfProject(resolved))
        {
            mount = mount.With(("source", mount.Part(resolved)));
        }

        var isOwnFolder = mount["type"]?.Text != "bind" || sources.IsOfProject(mount["source"]?.Text ?? "");
        var bind = isOwnFolder ? Without(mount["bind"], "selinux") : mount["bind"];
        return mount.With(("consistency", null), ("bind", bind?.Entries.Count > 0 ? bind : null));
    }

    /// <summary>A link also waits for its target. Restarting a dependant is up to whoever deploys.</summary>
    private static Node? Dependencies(string name, Node service)
    {
        var dependencies = AsMap(service["depends_on"], service.At).Select((_, dependency) => Without(dependency, "restart"));
        foreach (var (target, _, at) in LinksOf(service).Where(link => dependencies[link.Target] is null && link.Target != name))
        {
            dependencies = dependencies.With((target, Node.Map(at.At, ("condition", at.Part("service_started")))));
        }

        return dependencies.Entries.Count > 0 ? dependencies : null;
    }

    private Node? Attachments(string name, Node service)
    {
        if (service["network_mode"]?.Text is "host" or "none" && service["networks"]?.Entries.Count is null or 0)
        {
            return service["network_mode"]!.Text == "none" ? Node.Map(service.At, (OwnNetworkOf(name), Node.Map(service.At))) : null;
        }

        return Node.Map(service.At, NetworksOf(service).Select(network =>
        {
            var attachment = AsMap(service["networks"]?[network], service.At);
            var definition = model["networks"]?[network];
            if (ServiceConverter.IsPredefined(definition?["name"]?.Text ?? (definition?["external"]?.Text == "true" ? network : null)))
            {
                return (network, attachment);
            }

            var aliases = (attachment["aliases"]?.Items ?? []).Concat(NamesOf(name, service, network)).DistinctBy(alias => alias.Text);
            return (network, (Node?)attachment.With(("aliases", Node.List(attachment.At, aliases))));
        }));
    }

    /// <summary>The name of its container under Compose, and the aliases that others on this network link to it by.</summary>
    private IEnumerable<Node> NamesOf(string name, Node service, string network)
    {
        yield return service["container_name"] is { Text.Length: > 0 } own ? own
            : Node.Scalar(service.At, $"{model["name"]?.Text}-{name}-1");
        var neighbours = _services.Entries.Where(other => NetworksOf(other.Value).Contains(network)).ToList();
        var links = neighbours.SelectMany(
            other => LinksOf(other.Value).Select(link => (User: other.Key, link.Target, link.Alias, link.At)));
        foreach (var link in links.Where(link => link.Target == name && link.Alias != name))
        {
            var rival = neighbours.Exists(other => other.Key == link.Alias) ? link.Alias
                : links.FirstOrDefault(other => other.Alias == link.Alias && other.Target != name).Target;
            yield return rival is null ? Node.Scalar(link.At.At, link.Alias) : throw Shape.Error(
                link.At.At, $"services.{link.User}.links",
                $"a name means one service on a network, and \"{link.Alias}\" also means {rival}: use the name \"{name}\" itself");
        }
    }
}
