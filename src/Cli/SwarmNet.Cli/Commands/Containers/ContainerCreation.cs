using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>
/// What a new container is to be, from the flags of <c>run</c> and <c>create</c>. What no flag asks for is left out: the engine fills it in. JSON by hand,
/// because Docker.DotNet's type for it has converters that are not public.
/// </summary>
internal static class ContainerCreation
{
    /// <param name="context">Has the client's settings.</param>
    /// <param name="flags">Of <c>run</c> or <c>create</c>.</param>
    /// <param name="args">The image, and what is to run in it.</param>
    public static JsonObject Body(CliContext context, FlagSet flags, IReadOnlyList<string> args)
    {
        if (args[0].Length == 0)
        {
            throw new CliException("invalid reference format");
        }

        foreach (var flag in (ReadOnlySpan<string>)["health-interval", "health-timeout", "health-retries", "health-start-period", "health-start-interval"])
        {
            if (flags.Text(flag).StartsWith('-'))
            {
                throw new CliException($"--{flag} cannot be negative");
            }
        }

        var attached = flags.List("attach").Select(stream => stream.ToLowerInvariant()).ToList();
        var input = flags.IsSet("interactive") || attached.Contains("stdin");
        var ports = new ContainerPorts(flags.List("publish"), flags.List("expose"));
        var health = ServiceFlagValues.Healthcheck(flags, null);
        var (mode, endpoints) = ContainerNetwork.FromFlags(flags);
        var host = ContainerHostConfig.Build(flags, ports);
        host["NetworkMode"] = mode;
        var environment = ServiceFlagValues.Environment(flags.List("env-file"), flags.List("env"));
        return new JsonObject
        {
            ["Image"] = args[0],
            ["AttachStdin"] = input,
            ["AttachStdout"] = attached.Count == 0 || attached.Contains("stdout"),
            ["AttachStderr"] = attached.Count == 0 || attached.Contains("stderr"),
            ["OpenStdin"] = flags.IsSet("interactive"),
            // The input ends with the client that gives it.
            ["StdinOnce"] = flags.IsSet("interactive"),
            ["Tty"] = flags.IsSet("tty"),
            ["HostConfig"] = host,
            ["NetworkingConfig"] = new JsonObject { ["EndpointsConfig"] = endpoints },
        }
            .With("Cmd", args.Skip(1))
            .With("Domainname", flags.Text("domainname"))
            .With("Entrypoint", flags.Changed("entrypoint") ? [flags.Text("entrypoint")] : [])
            .With("Env", environment.Concat(ClientDefaults.ProxyVariables(context, environment)))
            .With("ExposedPorts", ports.Exposed)
            .With("Healthcheck", health is null ? null : JsonSerializer.SerializeToNode(health, EngineJson.Default.HealthcheckConfig))
            .With("Hostname", flags.Text("hostname"))
            .With("Labels", KeyValue.ToDictionary([.. flags.List("label-file").SelectMany(file => KeyValueFile.Read(file, null)), .. flags.List("label")]))
            .With("StopSignal", flags.Text("stop-signal"))
            .With("StopTimeout", flags.Changed("stop-timeout") ? flags.Int("stop-timeout") : null)
            .With("User", flags.Text("user"))
            .With("Volumes", new JsonObject(flags.List("volume").Where(text => VolumeBind.Parse(text) is null).Distinct().Select(text => KeyValuePair.Create(text, (JsonNode?)new JsonObject()))))
            .With("WorkingDir", flags.Text("workdir"));
    }
}
