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
        var volumes = container.Config.Host.Sent.GetValueOrDefault("Volumes") is ['{', ..] sent
            ? JsonElement.Parse(sent).EnumerateObject().Select(volume => volume.Name).Union(image.Volumes?.Keys ?? []).ToList() : [];

        // The spec has no way to clear the image's entrypoint, so it has the whole command line in that place.
        var isCleared = container.Config.Host.Sent.ContainsKey("Entrypoint");
        return image with
        {
            User = container.User,
            Env = container.Environment,
            Volumes = volumes.Count > 0 ? new Dictionary<string, JsonElement>(volumes.Select(ImageChanges.Empty)) : image.Volumes,
            ExposedPorts = container.ExposedPorts.Count > 0 ? new Dictionary<string, JsonElement>(container.ExposedPorts.Select(ImageChanges.Empty)) : null,
            Entrypoint = isCleared ? null : spec.Command.Count > 0 ? spec.Command : image.Entrypoint,
            Cmd = isCleared ? container.Command : spec.Args.Count > 0 ? spec.Args : spec.Command.Count > 0 ? null : image.Cmd,
            WorkingDir = spec.Dir.Length > 0 ? spec.Dir : image.WorkingDir,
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
