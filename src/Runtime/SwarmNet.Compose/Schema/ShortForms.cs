using System.Net;
using SwarmNet.Compose.Loading;
using SwarmNet.Compose.Yaml;
using SwarmNet.Grammar;

namespace SwarmNet.Compose.Schema;

/// <summary>The short syntax of options as their long one, which the schema then checks. What is wrong throws <see cref="FormatException"/>.</summary>
internal static class ShortForms
{
    /// <summary>A text that stands for one option of a mapping.</summary>
    public static Func<Node, Scope, Node> Just(string option) => (node, _) => node.Kind == NodeKind.Scalar ? Node.Map(node.At, (option, node)) : node;

    /// <summary>Under Compose, an override that states only a dependency's other options keeps the earlier condition.</summary>
    public static Node Dependency(Node node, Scope scope)
    {
        if (node.Kind != NodeKind.Map || node["condition"] is { Kind: not NodeKind.Null })
        {
            return node;
        }

        var isPartial = scope.Sources.Options.HasComposeMeaning && node.Entries.Count > 0;
        return node.With(("condition", Node.Scalar(node.At, "service_started") with { IsDefault = isPartial }));
    }

    /// <summary><c>[[IP:]PUBLISHED:]TARGET[/PROTOCOL]</c>, with ranges.</summary>
    public static IEnumerable<Node> Ports(Node node)
    {
        if (node.Text is null)
        {
            return [node];
        }

        var (address, published, target, protocol) = PortSpec.Split(node.Text);
        var outer = PortRange.Parse(published);
        if (PortRange.Parse(target) is not { } inner || (published.Length > 0 && outer is null)
            || (address.Length > 0 && !IPAddress.TryParse(address, out _)))
        {
            throw Shape.Expected("[PUBLISHED:]TARGET[/PROTOCOL] with ports up to 65535, like 8080:80", node);
        }

        return inner.Count > 1 && outer is not null && outer.Count != inner.Count
            ? throw Shape.Expected("two ranges of the same length", node)
            : Enumerable.Range(0, (int)inner.Count).Select(i => Node.Map(
                node.At,
                ("target", node.Part($"{inner.First + i}")),
                ("published", node.Part(inner.Count == 1 ? published : $"{outer?.First + i}")),
                ("host_ip", node.Part(address)),
                ("protocol", node.Part(protocol))));
    }

    /// <summary><c>[SOURCE:]TARGET[:OPTIONS]</c>; in both forms the source of a bind mount becomes absolute.</summary>
    public static Node Mount(Node node, Scope scope)
    {
        node = node.Text is null ? node : Mount(node, node.Text, scope);
        if (!"bind".Equals(node["type"]?.Text, StringComparison.OrdinalIgnoreCase)
            || node["source"] is not { Text: not (null or ['{', '{', ..]) } path || scope.IsUnresolved(path))
        {
            return node;
        }

        var source = scope.Resolve(path.Text, path.At);
        if (path.Text[0] != '~' && !LocalPath.IsAbsolute(path.Text))
        {
            scope.Sources.RelativeBinds.Add(source);
        }

        return node.With(("source", path.Part(source)));
    }

    /// <summary><c>HOST[:CONTAINER][:PERMISSIONS]</c>.</summary>
    public static Node Device(Node node, Scope _) => node.Text?.Split(':', 3) switch
    {
        null => node,

        // A CDI name, which may contain colons.
        [[not '/', ..] first, ..] when first.Contains('=', StringComparison.Ordinal) => Node.Map(node.At, ("source", node)),
        [var source, ['r' or 'w' or 'm', ..] rights] => Node.Map(node.At, ("source", node.Part(source)), ("permissions", node.Part(rights))),
        var parts => Node.Map(
            node.At, ("source", node.Part(parts[0])), ("target", node.Part(parts.ElementAtOrDefault(1))), ("permissions", node.Part(parts.ElementAtOrDefault(2)))),
    };

    /// <summary>A mapping from names to an address or several.</summary>
    public static IEnumerable<Node>? Hosts(Node node) => node.Kind != NodeKind.Map ? null : node.Entries.SelectMany(host =>
        (host.Value.Kind == NodeKind.List ? host.Value.Items : [host.Value]).Select(address => Node.Scalar(address.At, $"{host.Key}={address.Text}")));

    /// <summary><c>NAME=ADDRESS</c> or <c>NAME:ADDRESS</c> as the second, which older readers know too.</summary>
    public static string? Host(string text) =>
        text.Split(['=', ':'], 2, StringSplitOptions.TrimEntries) is [{ Length: > 0 } name, var rest] && rest.Trim('[', ']') is { Length: > 0 } address && !address.Any(char.IsWhiteSpace)
            ? $"{name}:{address}"
            : null;

    /// <summary>The old <c>external: {name: NAME}</c>.</summary>
    public static Node External(Node node, Scope _) => node["external"] is not { Kind: NodeKind.Map } external ? node
        : external.Entries.Keys.Any(key => key != "name") || (external["name"] is { } old && node["name"] is { } name && old.Text != name.Text)
            ? throw new FormatException("expected \"external: true\", with \"name\" beside it")
            : node.With(("external", external.Part("true")), ("name", external["name"] ?? node["name"]));

    /// <summary>A build's context is a folder, or the address of a repository.</summary>
    public static Node BuildContext(Node node, Scope scope) =>
        Node.Scalar(node.At, ValueShape.TextOf(node).Contains(':', StringComparison.Ordinal) && !LocalPath.HasDrive(node.Text)
            ? node.Text!
            : scope.Resolve(node.Text!, node.At));

    public static Node OptionalBuildPath(Node node, Scope scope) => node.Kind == NodeKind.Null ? node : BuildContext(node, scope);

    /// <summary>A seccomp profile that is a file gets its absolute path.</summary>
    public static Node SecurityOption(Node node, Scope scope) => Node.Scalar(
        node.At,
        ValueShape.TextOf(node).Split(['=', ':'], 2) is ["seccomp", not ("unconfined" or "builtin" or ['{', ..]) and var file] ? $"seccomp={scope.Resolve(file, node.At)}" : node.Text!);

    private static Node Mount(Node node, string text, Scope scope)
    {
        // A variable may have left the options empty.
        if (!VolumeSpec.TryParse(LocalPath.SplitMount(text) is [_, _, ""] ? text[..^1] : text, out var spec))
        {
            throw Shape.Expected("[SOURCE:]TARGET[:OPTIONS], like data:/var/lib/data:ro", node);
        }

        var type = node.Part(spec.Source is ['.' or '~', ..] || LocalPath.IsAbsolute(spec.Source ?? "") ? "bind" : "volume");
        var mount = Node.Map(node.At, ("type", type), ("source", node.Part(spec.Source)),
            ("target", spec.Source is null ? node : node.Part(spec.Target)));
        return spec.Options.Where(option => option.Length > 0)
            .Aggregate(mount, (before, option) => before.With(VolumeSpec.KindOf(option) switch
            {
                VolumeOption.ReadOnly => ("read_only", node.Part("true")),
                VolumeOption.ReadWrite => ("read_only", null),
                VolumeOption.NoCopy => ("volume", Node.Map(node.At, ("nocopy", node.Part("true")))),
                VolumeOption.Consistency => ("consistency", node.Part(option)),
                VolumeOption.Relabel => ("bind", (before["bind"] ?? Node.Map(node.At)).With(("selinux", node.Part(option)))),
                VolumeOption.Propagation => ("bind", (before["bind"] ?? Node.Map(node.At)).With(("propagation", node.Part(option)))),
                _ => Unknown(option),
            }));

        (string, Node?) Unknown(string option)
        {
            scope.Sources.Warn(
                node.At, $"the option \"{option}\" in {node} is ignored: expected ro, rw, nocopy, z, Z, or a propagation like rslave");
            return ("", null);
        }
    }
}
