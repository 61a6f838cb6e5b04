using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Templates;
using SwarmNet.Protocol.Templates;
using Message = Docker.DotNet.Models.Message;
using VersionResponse = Docker.DotNet.Models.VersionResponse;

namespace SwarmNet.Cli.Commands;

/// <summary><c>info</c>, <c>version</c>, <c>events</c>, <c>inspect</c>.</summary>
internal static class SystemCommands
{
    private static readonly (string Type, string Path)[] s_inspectOrder =
    [
        ("container", "/containers/{0}/json"), ("image", "/images/{0}/json"), ("network", "/networks/{0}"), ("volume", "/volumes/{0}"),
        ("service", "/services/{0}?insertDefaults=false"), ("task", "/tasks/{0}"), ("node", "/nodes/{0}"), ("secret", "/secrets/{0}"), ("config", "/configs/{0}"),
        ("plugin", "/plugins/{0}/json"),
    ];

    public static Command Group => new()
    {
        Use = "system",
        Short = "Manage the node's engine",
        Commands = [DiskUsage.Command, DialStdioCommand.Command, Events, Info, SystemPrune.Command],
    };

    public static Command Info => new()
    {
        Use = "info [OPTIONS]",
        Short = "Display system-wide information",
        Flags = SystemFlags.Info,
        Run = ShowInfo,
        AliasPaths = ["system info", "info"],
        Example = "{0} info --format '{{.Swarm.LocalNodeState}}'",
    };

    public static Command Version => new()
    {
        Use = "version [OPTIONS]",
        Short = "Show the version information",
        Flags = SystemFlags.Version,
        Run = ShowVersion,
    };

    public static Command Events => new()
    {
        Use = "events [OPTIONS]",
        Short = "Get real time events from the server",
        Flags = SystemFlags.Events,
        Run = ShowEvents,
        AliasPaths = ["system events", "events"],
        Example = "{0} events --since 10m --filter type=service",
    };

    public static Command Inspect => new()
    {
        Use = "inspect [OPTIONS] NAME|ID [NAME|ID...]",
        Short = "Return low-level information on Docker objects",
        Flags = ContainerFlags.Inspect,
        Run = InspectAny,
    };

    private static int ShowInfo(Invocation invocation)
    {
        var format = invocation.Flags.Text("format");
        Json info;
        try
        {
            info = invocation.Context.Client.Get("/info");
        }
        catch (EngineUnreachableException error) when (format.Length == 0)
        {
            ClientInfo.Write(invocation.Context);
            invocation.Out.WriteLine("\nServer:");
            invocation.Context.Flush();
            throw new CliException(error.Message);
        }

        if (format.Length > 0)
        {
            // Listing the plugins starts each of them, so it is done only for a format that can show them.
            if (invocation.Context.IsDocker && (format.Contains("json", StringComparison.Ordinal)
                || format.Contains(nameof(ClientInfo), StringComparison.Ordinal)))
            {
                var all = info.ToNode();
                all[nameof(ClientInfo)] = ClientInfo.WithPlugins(invocation.Context);
                info = Json.Parse(all.ToJsonString());
            }

            InspectFormat.WriteOne(invocation, format, info.Element);
            return 0;
        }

        ClientInfo.Write(invocation.Context);
        invocation.Out.WriteLine("\nServer:");
        var server = info.Read<EngineInfo>();
        InfoText.WriteServer(invocation.Out, server);
        invocation.Context.Flush();
        server.Warnings.ForEach(invocation.Error.WriteLine);
        return 0;
    }

    private static int ShowVersion(Invocation invocation)
    {
        var client = invocation.Context.Client;
        var server = Json.Absent;
        EngineUnreachableException? unreachable = null;
        var api = EngineClient.NewestApiVersion;
        try
        {
            server = client.Get("/version");
            api = client.ApiVersion;
        }
        catch (EngineUnreachableException error)
        {
            unreachable = error;
        }

        var format = invocation.Flags.Text("format");
        if (format.Length > 0)
        {
            var all = new JsonObject
            {
                ["Client"] = ClientInfo.ToJson(invocation.Context, api),
                ["Server"] = server.Exists ? server.ToNode() : null,
            };
            InspectFormat.WriteOne(invocation, format, Json.Parse(all.ToJsonString()).Element);
        }
        else
        {
            VersionText.Write(invocation.Context, api, server.ReadOrNull<VersionResponse>());
        }

        return unreachable is null ? 0 : throw new CliException(unreachable.Message);
    }

    private static int ShowEvents(Invocation invocation)
    {
        var flags = invocation.Flags;
        var format = flags.Text("format");
        var template = format.Length == 0 ? null : InspectFormat.ParseTemplate(format == "json" ? "{{json .}}" : format);
        var query = new List<(string, string)>();
        foreach (var name in (string[])["since", "until"])
        {
            if (flags.Text(name).Length > 0)
            {
                query.Add((name, LogStream.Timestamp(flags.Text(name), invocation.Context.Time)));
            }
        }

        using var response = invocation.Context.Client.Send(HttpMethod.Get, Filters.FromFlag(flags).AppendTo("/events", query.ToArray()));
        using var reader = new StreamReader(response.Content.ReadAsStream());
        while (ReadEvent(reader) is { } line)
        {
            if (line.Trim().Length == 0)
            {
                continue;
            }

            var message = Json.Parse(line);
            invocation.Out.WriteLine(template is null ? EventLine(message.Read<Message>()) : Render(template, message));
            invocation.Out.Flush();
        }

        return 0;
    }

    private static string? ReadEvent(StreamReader reader)
    {
        try
        {
            return reader.ReadLine();
        }
        catch (IOException)
        {
            throw new CliException("the connection to the daemon broke, so events may be missing. The daemon also cuts it if this command "
                + "falls too far behind: read its output faster, or write it to a file. --since shows the latest events again");
        }
    }

    private static string Render(FormatTemplate template, Json value)
    {
        var text = new StringBuilder();
        try
        {
            template.Execute(new JsonField("", value.Element, IsRoot: true), text);
        }
        catch (TemplateException error)
        {
            throw new CliException($"template parsing error: {error.Message}");
        }

        return text.ToString();
    }

    private static string EventLine(Message message)
    {
        var nanoseconds = message.TimeNano ?? 0;
        var seconds = nanoseconds != 0 ? nanoseconds / 1_000_000_000 : message.Time ?? 0;
        var time = DateTimeOffset.FromUnixTimeSeconds(seconds).ToLocalTime();
        var offset = time.Offset == TimeSpan.Zero ? "Z" : time.ToString("zzz", CultureInfo.InvariantCulture);
        var attributes = Labels.Sorted(message.Actor.Attributes).Select(pair => $"{pair.Key}={pair.Value}").ToList();
        return string.Create(CultureInfo.InvariantCulture, $"{time:yyyy-MM-ddTHH:mm:ss}.{nanoseconds % 1_000_000_000:D9}{offset} ")
            + $"{message.Type} {message.Action} {message.Actor.ID}"
            + (attributes.Count > 0 ? $" ({string.Join(", ", attributes)})" : "");
    }

    private static int InspectAny(Invocation invocation)
    {
        var client = invocation.Context.Client;
        var type = invocation.Flags.Text("type");
        if (type.Length > 0 && !s_inspectOrder.Any(item => item.Type == type))
        {
            throw new CliException($"unknown type: {GoText.Quote(type)}");
        }

        return InspectFormat.Write(invocation, invocation.Args, null, name =>
        {
            byte[]? replica = null;
            foreach (var (kind, path) in s_inspectOrder)
            {
                if (type.Length > 0 && kind != type)
                {
                    continue;
                }

                try
                {
                    var size = kind == "container" && invocation.Flags.IsSet("size") ? "?size=1" : "";
                    var found = client.GetBytes(string.Format(CultureInfo.InvariantCulture, path, InPath(kind, name)) + size);
                    if (type.Length == 0 && kind == "container" && IsComposeName(name, found))
                    {
                        replica = found;
                        continue;
                    }

                    if (replica is not null)
                    {
                        invocation.Error.WriteLine($"note: this is the {kind} {name}; --type container gives the container of that name");
                    }

                    return found;
                }
                catch (EngineException error) when (replica is not null || (type.Length == 0 && IsOtherKind(kind, error)))
                {
                    // Not of this kind (or a kind that this node cannot tell of): the next one.
                }
            }

            return replica ?? throw new CliException($"Error: No such object: {name}");
        });
    }

    /// <summary>Docker refuses a name that no image can have, and only admins may look at plugins. Neither ends the search.</summary>
    private static bool IsOtherKind(string kind, EngineException error) => error.Status is 404 or 503 or 501 or 406 || kind == "plugin"
        || error.Message.Contains("invalid reference format", StringComparison.Ordinal);

    /// <summary>The names of images and plugins have slashes, and a container's may begin with one.</summary>
    private static string InPath(string kind, string name) => kind switch
    {
        "image" or "plugin" => ImageCommands.Escape(name),
        "container" => Query.Name(name),
        _ => Query.Escape(name),
    };

    /// <summary>Whether a task's container was found by a name such as its <c>container_name</c>, which yields to other objects.</summary>
    private static bool IsComposeName(string name, byte[] found)
    {
        var container = Json.Parse(found).Read<ContainerDetails>();
        return container.Config.Labels.ValueOf("com.docker.swarm.service.name") is { Length: > 0 } service
            && !name.TrimStart('/').StartsWith(service + ".", StringComparison.Ordinal)
            && !container.Id.StartsWith(name, StringComparison.Ordinal);
    }
}
