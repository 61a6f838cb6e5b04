using System.Text.Json;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>A container's <c>Config</c>: what was sent, completed from its image.</summary>
internal static class ContainerConfigWriter
{
    public static void Write(Utf8JsonWriter json, ContainerRecord container, ImageConfig? image)
    {
        var (spec, host) = (container.Config.Spec, container.Config.Host);
        json.WriteStartObject("Config");
        json.WriteString("Hostname", container.Hostname);
        json.WriteString("Domainname", host.Domainname);
        json.WriteString("User", container.User);
        foreach (var name in (ReadOnlySpan<string>)["AttachStdin", "AttachStdout", "AttachStderr"])
        {
            SentFields.Write(json, host, name, host is { Sent.Count: 0, StdinOnce: true } ? "true" : "false");
        }

        WriteSet(json, "ExposedPorts", container.ExposedPorts.Count > 0 ? container.ExposedPorts : null, isOptional: true);
        json.WriteBoolean("Tty", spec.Tty);
        json.WriteBoolean("OpenStdin", spec.OpenStdin);
        json.WriteBoolean("StdinOnce", host.StdinOnce);
        json.StringListOrNull("Env", container.Environment.Count > 0 ? container.Environment : null);
        var entrypoint = spec.Command.Count > 0 ? spec.Command : image?.Entrypoint;
        if (SentFields.TryWrite(json, host, "Entrypoint"))
        {
            entrypoint = null;
        }
        else
        {
            json.StringListOrNull("Entrypoint", entrypoint);
        }

        json.StringListOrNull("Cmd", container.Command.Skip(entrypoint?.Count ?? 0).ToList() is { Count: > 0 } command ? command : null);
        ContainerSpecJson.WriteHealth(json, HealthOf(spec.Healthcheck, image?.Healthcheck));
        json.WriteString("Image", container.Image);
        var sent = host.Sent.TryGetValue("Volumes", out var raw) ? JsonElement.Parse(raw).EnumerateObject().Select(p => p.Name) : [];
        WriteSet(json, "Volumes", sent.Union(image?.Volumes?.Keys ?? []).ToList() is { Count: > 0 } volumes ? volumes
            : null, isOptional: false);
        json.WriteString("WorkingDir", spec.Dir.Length > 0 || image?.WorkingDir is { Length: > 0 } ? container.WorkingFolder : "");
        SentFields.Write(json, host, "OnBuild", "null");
        foreach (var name in (ReadOnlySpan<string>)["ArgsEscaped", "NetworkDisabled"])
        {
            _ = host.Sent.GetValueOrDefault(name) != "false" && SentFields.TryWrite(json, host, name);
        }

        // Older clients look here for the address that was asked for on the container's first network.
        if (!SentFields.TryWrite(json, host, "MacAddress") && host.NetworkKeys() is [var network, ..])
        {
            json.StringIfAny("MacAddress", host.RequestOf(network).MacAddress);
        }

        json.Map("Labels", container.Labels);
        json.StringIfAny("StopSignal", spec.StopSignal.Length > 0 ? spec.StopSignal : image?.StopSignal);
        if (spec.StopGracePeriod is { } grace)
        {
            json.WriteNumber("StopTimeout", grace.Seconds);
        }

        json.StringListIfAny("Shell", host.Shell.Count > 0 ? host.Shell : image?.Shell ?? []);
        json.WriteEndObject();
    }

    private static HealthConfig? HealthOf(HealthConfig? own, ImageHealthcheck? image) => image is null ? own : new HealthConfig
    {
        Test = { own?.Test is { Count: > 0 } test ? test : image.Test ?? [] },
        Interval = Pick(own?.Interval, image.Interval),
        Timeout = Pick(own?.Timeout, image.Timeout),
        StartPeriod = Pick(own?.StartPeriod, image.StartPeriod),
        StartInterval = Pick(own?.StartInterval, image.StartInterval),
        Retries = own?.Retries > 0 ? own.Retries : image.Retries,
    };

    private static Google.Protobuf.WellKnownTypes.Duration Pick(Google.Protobuf.WellKnownTypes.Duration? own, long nanoseconds) =>
        own is null or { Seconds: 0, Nanos: 0 } ? GoTime.Duration(nanoseconds) : own;

    private static void WriteSet(Utf8JsonWriter json, string name, IEnumerable<string>? keys, bool isOptional)
    {
        if (keys is not null)
        {
            json.WriteStartObject(name);
            foreach (var key in keys)
            {
                json.Map(key, []);
            }

            json.WriteEndObject();
        }
        else if (!isOptional)
        {
            json.WriteNull(name);
        }
    }
}
