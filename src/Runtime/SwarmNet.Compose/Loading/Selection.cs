using SwarmNet.Compose.Conversion;
using SwarmNet.Compose.Yaml;
using SwarmNet.Grammar;

namespace SwarmNet.Compose.Loading;

/// <summary>The part of a project that <see cref="ComposeOptions.Services"/> names. Pure.</summary>
internal static class Selection
{
    /// <summary>The active profiles, and those of each named service that would otherwise be left out.</summary>
    public static List<string> ProfilesFor(Node model, IReadOnlyList<string> names, IReadOnlyList<string> active)
    {
        var all = model["services"] ?? Node.Map(model.At);
        var named = names.Select(name =>
            all[name] ?? throw new ComposeException(default, $"no such service: {name}{Spelling.Suggest(name, all.Entries.Keys)}"));
        return [.. active, .. named.Where(service => !Profiles.IsActive(service, active)).SelectMany(Profiles.Of)];
    }

    public static HashSet<string> Of(Node model, ComposeOptions options)
    {
        HashSet<string> selected = [];
        Stack<string> open = new(options.Services);
        while (open.TryPop(out var name))
        {
            if (model["services"]![name] is { } service && selected.Add(name) && !options.SkipDependencies)
            {
                var linked = (service["links"]?.Items ?? []).Select(link => link.Text!.Split(':')[0]);
                linked = JoinedNetworks.TargetOf(model["services"]!, service) is { } owner ? linked.Append(owner) : linked;
                linked = linked.Concat(BorrowedVolumes.LendersOf(service));
                linked.Concat(service["depends_on"]?.Entries.Keys ?? []).ToList().ForEach(open.Push);
            }
        }

        return selected;
    }

    /// <summary>The selected services with their defaults written out, and the objects that they use, each with its name.</summary>
    public static Node Normalize(Node model, Func<string, bool> isSelected)
    {
        var services = (model["services"] ?? Node.Map(model.At)).Select((name, service) => isSelected(name) ? WithDefaults(service) : null);
        var users = services.Entries.Values.Concat(services.Entries.Values.Select(service => service["build"]).OfType<Node>()).ToList();
        return model.With(("version", null), ("services", services), Used("networks"), Used("volumes"), Used("secrets"), Used("configs"));

        (string, Node?) Used(string section)
        {
            var keys = users.Select(user => user[section]).OfType<Node>()
                .SelectMany(uses => uses.Entries.Keys.Concat(uses.Items.Select(use => use["source"]?.Text ?? "")))
                .Where(key => model[section]?[key] is not null || (section, key) is ("networks", "default")).ToList();
            return (section, keys.Count == 0 ? null : Node.Map(model.At, keys.Select(key => (key, Named(key, model[section]?[key])))));
        }

        Node? Named(string key, Node? definition)
        {
            var name = definition?["external"]?.Text == "true" ? key : $"{model["name"]?.Text}_{key}";
            return definition?["name"] is null ? (definition ?? Node.Map(model.At)).With(("name", model.Part(name))) : definition;
        }
    }

    private static Node WithDefaults(Node service)
    {
        var networks = ComposeMeaning.NetworksOf(service).Select(name =>
            (name, (Node?)(service["networks"]?[name] is { Entries.Count: > 0 } own ? own : Node.Null(service.At)))).ToList();
        return service.With(
            ("networks", networks.Count > 0 && service["network_mode"] is null ? Node.Map(service.At, networks) : service["networks"]),
            ("devices", service["devices"]?.Select((_, device) =>
                device.Kind == NodeKind.Map ? device.With(("target", device["target"] ?? device["source"])) : device)),
            ("ports", service["ports"]?.Select((_, port) => port.Kind != NodeKind.Map ? port : port.With(
                ("mode", port["mode"] ?? port.Part("ingress")),
                ("protocol", port["protocol"] ?? port.Part("tcp")),
                ("published", port.Part(port["published"]?.Text))))));
    }
}
