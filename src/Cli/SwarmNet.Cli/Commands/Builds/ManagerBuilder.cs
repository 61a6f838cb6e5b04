using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Compose;
using SwarmNet.Features.Builds;

namespace SwarmNet.Cli.Commands;

/// <summary>Sends the context to the node that the command talks to, which builds the image.</summary>
internal sealed class ManagerBuilder(CliContext context, TextWriter progress, bool isQuiet) : IBuilder
{
    private Lazy<BuilderInfo?>? _description;

    /// <summary>The node is no Docker Engine, which has only Docker's classic protocol.</summary>
    public bool IsSwarmNet => Description is not null;

    private BuilderInfo? Description => (_description ??= new(() => Describe([]))).Value;

    public static string Map(IEnumerable<string> entries, string? missing)
    {
        var map = new JsonObject();
        foreach (var pair in entries.Select(entry => entry.Split('=', 2)))
        {
            map[pair[0]] = pair.ElementAtOrDefault(1) ?? missing;
        }

        return map.ToJsonString();
    }

    /// <summary>Null for what the node does not have or does not allow.</summary>
    public T? Ask<T>(Func<EngineClient, T> question)
        where T : class
    {
        try
        {
            return question(context.Client);
        }
        catch (EngineException error) when (error.Status is 400 or 403 or 404 or 501 or 503)
        {
            return null;
        }
    }

    public BuilderInfo? Describe(List<string> layers) => Ask(client => client.Call(BuilderCalls.Describe, new(layers)));

    public ImageDetails? Inspect(string image) => Ask(client => client.Get<ImageDetails>($"/images/{image}/json"));

    /// <summary>Why the node cannot build this as Docker would; null if it can.</summary>
    public string? Obstacle(BuildOrder order)
    {
        if (Description?.Problem.Length > 0)
        {
            return "the manager has no usable buildah";
        }

        if (!IsSwarmNet && NeedsAttachments(order))
        {
            return "the manager takes no build secrets or additional contexts";
        }

        if (!IsSwarmNet && order.Outline?.Steps.Select(step => step.Instruction).FirstOrDefault(IsBeyondClassic) is { } instruction)
        {
            return $"line {instruction.Line} needs BuildKit";
        }

        return Forms(order).FirstOrDefault()?.ToString();
    }

    public string Build(BuildOrder order)
    {
        var build = order.Build;
        if (!IsSwarmNet)
        {
            return !NeedsAttachments(order) ? Send(build, order.Folder.Write, ("dockerfile", order.Folder.Dockerfile))
                : throw new CliException("this manager is a Docker Engine, which takes no build secrets or additional contexts from this "
                    + $"client: {UnsupportedForm.UseBuildx}");
        }

        // The node says nothing about a quiet build that succeeds.
        foreach (var form in Forms(order).Where(form => isQuiet && form.Effect is not null))
        {
            context.Error.WriteLine(form.Warning);
        }

        return Send(
            build,
            output => order.Folder.WriteWithAttachments(output, build),
            [
                ("dockerfile", BuildFolder.AttachedDockerfile), ("swarmnet.attachments", "1"),
                ("swarmnet.ssh", build.Ssh.Count > 0 ? "1" : "0"), .. build.Secrets.Keys.Select(id => ("swarmnet.secret", id)),
                ("swarmnet.contexts", Map(build.AdditionalContexts.Select(one => $"{one.Key}={one.Value}"), null)),
            ]);
    }

    /// <summary>Posts a context, and returns the ID of the image.</summary>
    public string Send(StackBuild build, Action<Stream> archive, params (string Name, string Value)[] more)
    {
        (string Name, string Value)[] query =
        [
            .. build.Parameters.Select(one => (one.Key, one.Value)), .. more, ("q", isQuiet ? "true" : "false"),
            ("buildargs", Map([.. build.Arguments, .. ClientDefaults.ProxyVariables(context, [.. build.Arguments])], null)),
        ];
        using var content = new ArchiveContent(archive);
        content.Headers.ContentType = new MediaTypeHeaderValue("application/x-tar");
        using var response = context.Client.Send(
            HttpMethod.Post, "/build?" + string.Join('&', query.Select(one => $"{one.Name}={Query.Escape(one.Value)}")), content,
            RegistryAuth.AllHeaders(context.EngineChoice.Config));
        var id = "";
        JsonMessages.Print(response.Content.ReadAsStream(), TextWriter.Null, quiet: true, (ProgressMessage message) =>
        {
            var text = message.Stream;
            if (isQuiet && text.StartsWith("sha256:", StringComparison.Ordinal))
            {
                id = text.Trim();
                return;
            }

            id = message.ImageId ?? id;
            progress.Write(text);
            context.Flush();
        });
        return id.Length > 0 ? id : throw new CliException("the build ended without an image");
    }

    private static bool IsBeyondClassic(DockerfileInstruction instruction) => instruction.Documents.Count > 0
        || instruction.Flags.Any(flag => flag.Split('=')[0] is "--mount" or "--network" or "--link" or "--exclude" or "--parents");

    private static bool NeedsAttachments(BuildOrder order) => order.Build.AdditionalContexts.Count > 0
        || order.Outline?.Mounts.Any(mount => mount.Type == "secret" && order.Build.Secrets.ContainsKey(mount.SecretId)) == true;

    private IEnumerable<UnsupportedForm> Forms(BuildOrder order)
    {
        var version = Version.TryParse(Description?.Buildah, out var known) ? known : null;
        return order.Outline?.Unsupported.Where(form => form.AppliesTo(version)) ?? [];
    }
}
