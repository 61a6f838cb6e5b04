using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Plugins;

namespace SwarmNet.Cli.Commands;

/// <summary>What <c>version</c> and <c>info</c> say about the client.</summary>
internal static class ClientInfo
{
    /// <summary>Under the name <c>docker</c>, the version is Docker's and ours is in the platform's name.</summary>
    public static string Version(CliContext context) => context.IsDocker ? DockerCli.Version : BuildInfo.Version;

    public static string Heading(CliContext context) => context.IsDocker ? $"Client: {Platform}" : "Client:";

    private static string Platform => $"SwarmNet {BuildInfo.Version}";

    public static JsonObject ToJson(CliContext context, string apiVersion)
    {
        var json = new JsonObject
        {
            [nameof(Version)] = Version(context),
            ["ApiVersion"] = apiVersion,
            ["DefaultAPIVersion"] = EngineClient.NewestApiVersion,
            ["GitCommit"] = BuildInfo.Commit,
            ["Os"] = OperatingSystem.IsWindows() ? "windows" : OperatingSystem.IsMacOS() ? "darwin" : "linux",
            ["Arch"] = BuildInfo.Architecture,
            ["Context"] = context.EngineChoice.Context,
        };
        if (context.IsDocker)
        {
            json.Insert(0, nameof(Platform), new JsonObject { ["Name"] = Platform });
        }

        return json;
    }

    /// <summary>The field <c>ClientInfo</c> of <c>docker info --format</c>.</summary>
    public static JsonObject WithPlugins(CliContext context)
    {
        var json = ToJson(context, context.Client.ApiVersion);
        json["Debug"] = context.IsDebug;
        json["Plugins"] = new JsonArray([.. CliPlugin.All(context, DockerCli.Root).Select(plugin => plugin.ToJson())]);
        return json;
    }

    public static void Write(CliContext context)
    {
        var output = context.Out;
        output.Write($"{Heading(context)}\n Version:    {Version(context)}\n Context:    {context.EngineChoice.Context}\n");
        output.Write($" Debug Mode: {(context.IsDebug ? "true" : "false")}\n");
        var plugins = context.IsDocker ? CliPlugin.All(context, DockerCli.Root) : [];
        output.Write(plugins.Count > 0 ? " Plugins:\n" : "");
        foreach (var (name, path, metadata, error) in plugins)
        {
            if (error is null)
            {
                output.Write($"  {name}: {metadata.Text("ShortDescription")} ({metadata.Text("Vendor")})\n");
                output.Write($"    Version:  {metadata.Text(nameof(Version))}\n    Path:     {path}\n");
            }
            else
            {
                context.Error.WriteLine($"WARNING: Plugin \"{path}\" is not valid: {error}");
            }
        }
    }
}
