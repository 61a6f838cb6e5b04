using System.Text.Json.Nodes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;

namespace SwarmNet.Cli.Commands;

/// <summary><c>--platform</c> of the commands that read or remove an image, whose routes take it as JSON.</summary>
internal static class PlatformFlag
{
    public static void Add(FlagSet flags) => flags.AddText("platform", "Only the image for this platform, such as linux/amd64");

    /// <summary>The path with the flag's value in its query, if the flag is given.</summary>
    /// <param name="invocation">The command.</param>
    /// <param name="path">With or without a query.</param>
    /// <param name="since">The API version that added the parameter. An older engine would ignore it.</param>
    /// <param name="parameter">Its name.</param>
    public static string AppendTo(Invocation invocation, string path, string since, string parameter = "platform")
    {
        if (invocation.Flags.Text("platform") is not { Length: > 0 } text)
        {
            return path;
        }

        var client = invocation.Context.Client;
        if (!client.Supports(since))
        {
            throw new CliException($"\"--platform\" requires API version {since}, but the daemon's API version is {client.ApiVersion}");
        }

        try
        {
            var (os, architecture, variant) = Platform.Parse(text);
            var json = new JsonObject { ["architecture"] = architecture, ["os"] = os, ["variant"] = variant ?? "" };
            var separator = path.Contains('?', StringComparison.Ordinal) ? '&' : '?';
            return $"{path}{separator}{parameter}={Query.Escape(json.ToJsonString())}";
        }
        catch (ImageException error)
        {
            throw new CliException($"invalid platform: {error.Message}");
        }
    }
}
