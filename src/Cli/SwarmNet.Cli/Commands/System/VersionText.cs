using System.Globalization;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands;

/// <summary>The text of <c>version</c>.</summary>
internal static class VersionText
{
    public static void Write(CliContext context, string api, VersionResponse? server)
    {
        var output = context.Out;
        output.Write(ClientInfo.Heading(context) + "\n");
        Field(output, " Version", 19, ClientInfo.Version(context));
        Field(output, " API version", 19, api == EngineClient.NewestApiVersion ? api : $"{api} (downgraded from {EngineClient.NewestApiVersion})");
        Field(output, " .NET version", 19, Environment.Version.ToString());
        Field(output, " Git commit", 19, BuildInfo.Commit);
        Field(output, " OS/Arch", 19, $"linux/{BuildInfo.Architecture}");
        if (context.IsDocker)
        {
            Field(output, " Context", 19, context.EngineChoice.Context);
        }

        if (server is null)
        {
            return;
        }

        output.Write($"\nServer:{(server.Platform?.Name is { Length: > 0 } platform ? " " + platform : "")}\n");
        foreach (var component in server.Components ?? [])
        {
            WriteComponent(output, component);
        }
    }

    private static void WriteComponent(TextWriter output, ComponentVersion component)
    {
        var name = component.Name;
        output.Write($" {name}:\n");
        Field(output, "  Version", 19, component.Version);
        var details = component.Details;
        if (name != "Engine")
        {
            foreach (var detail in Labels.Sorted(details))
            {
                Field(output, "  " + detail.Key, 19, detail.Value);
            }

            return;
        }

        Field(output, "  API version", 19, $"{details.ValueOf("ApiVersion")} (minimum version {details.ValueOf("MinAPIVersion")})");
        if (details.ValueOf("GoVersion").Length > 0)
        {
            Field(output, "  Go version", 19, details.ValueOf("GoVersion"));
        }

        Field(output, "  Git commit", 19, details.ValueOf("GitCommit"));
        Field(output, "  Built", 19, Built(details.ValueOf("BuildTime")));
        Field(output, "  OS/Arch", 19, $"{details.ValueOf("Os")}/{details.ValueOf("Arch")}");
        Field(output, "  Experimental", 19, details.ValueOf("Experimental") is { Length: > 0 } experimental ? experimental : "false");
    }

    private static string Built(string time) =>
        time.Contains('T', StringComparison.Ordinal) && DateTimeOffset.TryParse(time, CultureInfo.InvariantCulture, out var moment)
            ? moment.ToString("ddd MMM d HH:mm:ss yyyy", CultureInfo.InvariantCulture)
            : time;

    private static void Field(TextWriter output, string name, int width, string value) =>
        output.Write((name + ":").PadRight(width + 1) + value + "\n");
}
