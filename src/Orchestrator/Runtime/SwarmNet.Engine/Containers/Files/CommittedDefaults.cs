using System.Text.Json;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Engine.Images;

namespace SwarmNet.Engine.Containers.Files;

/// <summary>What an image made of a container says of those that will be made from it: what was asked for at this one, and the rest as its image has it.</summary>
internal static class CommittedDefaults
{
    /// <summary>The defaults.</summary>
    public static ImageConfig Of(ContainerFile container, ImageConfig image)
    {
        var spec = container.Config.Spec;
        var hasPath = container.Environment.Any(variable => ContainerEnvironment.Name(variable) == "PATH");
        return image with
        {
            User = container.User,
            Env = [.. hasPath ? [] : new[] { ContainerEnvironment.DefaultPath }, .. container.Environment.Where(variable => variable.Contains('=', StringComparison.Ordinal))],
            ExposedPorts = container.ExposedPorts.Count > 0 ? new Dictionary<string, JsonElement>(container.ExposedPorts.Select(ImageChanges.Empty)) : null,
            Entrypoint = spec.Command.Count > 0 ? spec.Command : image.Entrypoint,
            Cmd = spec.Args.Count > 0 ? spec.Args : spec.Command.Count > 0 ? null : image.Cmd,
            WorkingDir = container.WorkingFolder,
            Labels = container.Labels,
            StopSignal = spec.StopSignal.Length > 0 ? spec.StopSignal : image.StopSignal,
            Healthcheck = spec.Healthcheck is not { Test.Count: > 0 } health ? image.Healthcheck : new ImageHealthcheck
            {
                Test = health.Test,
                Interval = Nanoseconds(health.Interval),
                Timeout = Nanoseconds(health.Timeout),
                StartPeriod = Nanoseconds(health.StartPeriod),
                StartInterval = Nanoseconds(health.StartInterval),
                Retries = health.Retries,
            },
        };
    }

    private static long Nanoseconds(Duration? time) => time is null ? 0 : (time.Seconds * 1_000_000_000) + time.Nanos;
}
