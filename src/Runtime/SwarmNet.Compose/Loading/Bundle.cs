using SwarmNet.Compose.Schema;
using SwarmNet.Compose.Yaml;
using static SwarmNet.Compose.Schema.ValueShape;

namespace SwarmNet.Compose.Loading;

/// <summary>A distributed application bundle (<c>.dab</c>, Docker 1.12): JSON, which is YAML, and says a part of what a Compose file can.</summary>
internal static class Bundle
{
    private static readonly Shape s_service = new ObjectShape
    {
        { "Image! WorkingDir User", Text },
        { "Command Args Env Networks", new ListShape(Text) },
        { "Labels", new MapShape(Text) },
        { "Ports", new ListShape(new ObjectShape { { "Port!", Count }, { "Protocol", Text } }) },
    };

    private static readonly Shape s_bundle = new ObjectShape { { "Version!", OneOf("0.1") }, { "Services!", new MapShape(s_service) { OfNames = true } } };

    /// <summary>The Compose file that says the same: ports are published on free ones, and all networks are the stack's own.</summary>
    public static Node ToCompose(Node document, Scope scope)
    {
        var services = s_bundle.Read(document, "", scope)["Services"] ?? Node.Map(document.At);
        var networks = services.Entries.Values.SelectMany(service => service["Networks"]?.Items ?? []);
        return Node.Map(
            document.At,
            ("networks", Node.Map(document.At, networks.Select(network => (network.Text ?? "", (Node?)Node.Map(network.At))))),
            ("services", services.Select((_, service) => Node.Map(
                service.At,
                ("image", service["Image"]),
                ("entrypoint", service["Command"] is { Items.Count: > 0 } command ? command : null),
                ("command", service["Args"] is { Items.Count: > 0 } arguments ? arguments : null),
                ("environment", service["Env"]),
                ("working_dir", service["WorkingDir"]),
                ("user", service["User"]),
                ("networks", service["Networks"]),
                ("deploy", service["Labels"] is { } labels ? Node.Map(labels.At, ("labels", labels)) : null),
                ("ports", service["Ports"]?.Select((_, port) => Node.Map(port.At, ("target", port["Port"]), ("protocol", port.Part(port["Protocol"]?.Text)))))))));
    }
}
