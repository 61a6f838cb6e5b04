using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Engine.Registry;
using SwarmNet.Features.Builds;
using Ulimit = Docker.DotNet.Models.Ulimit;

namespace SwarmNet.Cli.Commands;

/// <summary>Builds with <c>docker buildx</c> on the user's machine, and sends the result to the node that the command talks to.</summary>
internal sealed class BuildxBuilder(CliContext context, ManagerBuilder manager, TextWriter progress, bool isQuiet) : IBuilder
{
    private readonly LocalDocker _docker = new();
    private Lazy<string?>? _problem;

    /// <summary>Why buildx cannot be used; null if it can.</summary>
    public string? Problem => (_problem ??= new(Connect)).Value;

    /// <summary>The platform of most nodes. In a tie, and outside a swarm, that of the node that is asked.</summary>
    public static string PlatformOf(List<EngineNode> nodes, string ownArchitecture)
    {
        var architectures = nodes.Select(node => node.Architecture).Where(name => name.Length > 0);
        var commonest = architectures.DefaultIfEmpty(ownArchitecture).CountBy(name => name)
            .OrderByDescending(count => count.Value).ThenByDescending(count => count.Key == ownArchitecture).First().Key;
        return Platform.Parse("linux/" + commonest).ToString();
    }

    public ImageDetails? Inspect(string image) =>
        _docker.Ask(out _, "image", "inspect", "--", image) is { } text ? Json.Parse(text).ReadAll<ImageDetails>()[0] : null;

    public string Build(BuildOrder order)
    {
        var platform = order["platform"]
            ?? PlatformOf(manager.Ask(client => client.GetAll<EngineNode>("/nodes")) ?? [], Info().Architecture);
        var work = Directory.CreateTempSubdirectory("swarm-build-").FullName;

        // A tag of its own, because another build on this machine may move the user's tags at any time.
        var tag = $"swarm-build:{Guid.NewGuid():N}";
        try
        {
            File.WriteAllBytes($"{work}/Dockerfile", order.Folder.Content);
            File.WriteAllLines($"{work}/Dockerfile{ContextLayout.IgnoreFile}", order.Folder.IgnoredPatterns);
            context.Flush();
            var (arguments, variables) = BuildxArguments.Of(order.Build.Arguments);
            _docker.With(variables).Run(
            [
                "buildx", "build", "--load", "--provenance=false", $"--platform={platform}", $"--tag={tag}", $"--file={work}/Dockerfile",
                .. isQuiet ? ["--quiet"] : (string[])[], .. order.Build.Parameters.SelectMany(one => FlagsOf(one.Key, one.Value)),
                .. arguments, .. order.Build.Ssh.Select(key => $"--ssh={key}"),
                .. order.Build.AdditionalContexts.Select(one => $"--build-context={one.Key}={one.Value}"),
                .. WriteSecrets(order, work), .. BuilderFor(order), order.Build.Context,
            ]);
            _docker.Run("image", "save", $"--output={work}/image.tar", tag);
            return new ImageUpload($"{work}/image.tar").Send(context, manager, [.. order.All("t")], isQuiet ? TextWriter.Null : progress);
        }
        finally
        {
            _docker.Ask(out _, "image", "rm", "--no-prune", tag);
            Directory.Delete(work, recursive: true);
        }
    }

    private static IEnumerable<string> WriteSecrets(BuildOrder order, string work)
    {
        foreach (var (id, content) in order.Build.Secrets)
        {
            var path = $"{work}/{ContextLayout.SecretEntry(id)}";
            File.WriteAllBytes(path, content);
            yield return $"--secret=id={id},src={path}";
        }
    }

    /// <summary>buildx's flags for a parameter of <c>POST /build</c>.</summary>
    private static IEnumerable<string> FlagsOf(string parameter, string value) => parameter switch
    {
        "t" => [$"--tag={value}"],
        "target" or "pull" => [$"--{parameter}={value}"],
        "nocache" => [$"--no-cache={value}"],
        "networkmode" => [$"--network={value}"],
        "extrahosts" => [$"--add-host={value}"],
        "shmsize" => [$"--shm-size={value}"],
        "labels" => Json.Parse(value).Properties().Select(label => $"--label={label.Name}={label.Value.Text()}"),
        "ulimits" => Json.Parse(value).ReadAll<Ulimit>().Select(one => $"--ulimit={one.Name}={one.Soft}:{one.Hard}"),
        "platform" or "rm" or "forcerm" => [],
        _ => throw new CliException($"buildx cannot apply the limit \"{parameter}\": leave it out, or pass --builder manager"),
    };

    /// <summary>Only the engine's own builder, which is named after its context, sees the engine's images.</summary>
    private string[] BuilderFor(BuildOrder order) =>
        order.NeedsLocalImages ? [$"--builder={_docker.Ask(out _, "context", "show")?.OrNull() ?? "default"}"] : [];

    private EngineInfo Info() => context.Client.Get<EngineInfo>("/info");

    private string? Connect()
    {
        if (_docker.Ask(out var error, "buildx", "version") is null)
        {
            return error;
        }

        // Contexts and DOCKER_HOST are shared with Docker's client, so it may point at the swarm too.
        var own = Info().ID;
        var engine = _docker.Ask(out error, "info", "--format={{.ID}}");
        if (engine == own)
        {
            _docker.Variables["DOCKER_CONTEXT"] = "default";
            foreach (var name in (string[])["DOCKER_HOST", "DOCKER_TLS", "DOCKER_TLS_VERIFY", "DOCKER_CERT_PATH"])
            {
                _docker.Variables[name] = null;
            }

            engine = _docker.Ask(out error, "info", "--format={{.ID}}");
        }

        if (string.IsNullOrEmpty(engine))
        {
            return error.Length > 0 ? error : "no Docker Engine answers on this machine";
        }

        return engine == own && manager.IsSwarmNet ? "this machine's docker command leads to the swarm, and not to a Docker Engine" : null;
    }
}
