using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.DockerEngine;

/// <summary>What the engine says of a container (<c>GET /containers/ID/json</c>).</summary>
internal static class ContainerAnswer
{
    /// <summary>
    /// Null for a container that is none of ours. Labels alone do not make it one: an image can have any, and the names in them become those of folders.
    /// </summary>
    public static ContainerRecord? TryRead(JsonNode json)
    {
        try
        {
            var isMarked = Text(json["HostConfig"]?["Runtime"]) == NamespaceRuntime.Name || Text(json["HostConfig"]?[PauseRequest.MarkField]) == NamespaceRuntime.Name;
            return isMarked && Read(json) is var container && container.Labels.ContainsKey(ContainerRequest.OwnerLabel)
                && ContainerRequest.FilesOf(container) is { Length: > 0 } folder && folder.All(char.IsAsciiLetterOrDigit) ? container : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static ContainerRecord Read(JsonNode json)
    {
        var (state, config) = (json["State"]!, json["Config"]!);
        var isRunning = Is(state["Running"]);
        var started = Time(state["StartedAt"]);
        var labels = EngineMessage.TextsOf(config["Labels"]);
        if (!Text(json["HostConfig"]!["NetworkMode"]).StartsWith("container:", StringComparison.Ordinal))
        {
            // Not written by us, then.
            labels.Remove(PauseRequest.Label);
        }

        var known = ConfigOf(json, config, json["HostConfig"]!, labels);
        return new ContainerRecord
        {
            Id = Text(json["Id"]),
            Config = known,
            ImageId = Text(json["Image"]),
            Hostname = known.Spec.Hostname,
            Labels = labels,
            Created = Time(json["Created"]) ?? default,
            StartedAt = started,
            FinishedAt = isRunning ? null : Time(state["FinishedAt"]),
            State = Is(state["Restarting"]) ? ContainerState.Restarting : Is(state["Paused"]) ? ContainerState.Paused : isRunning ? ContainerState.Running
                : started is null ? ContainerState.Created : ContainerState.Exited,
            Pid = state["Pid"]?.GetValue<int>() ?? 0,
            MountPoints = [.. (json["Mounts"] as JsonArray ?? []).OfType<JsonObject>().Select(mount =>
                new MountPoint(Text(mount["Type"]), Text(mount["Destination"]), Text(mount["Source"]), Text(mount["Name"]))
                {
                    IsReadOnly = !Is(mount["RW"]),
                    Propagation = Text(mount["Propagation"]),
                })],
            ExitCode = state["ExitCode"]?.GetValue<int>() ?? 0,
            Error = Text(state["Error"]),
            IsOutOfMemory = Is(state["OOMKilled"]),
            Health = Text(state["Health"]?["Status"]) is not "none" and var health ? health : "",
            HealthProbes = [.. (state["Health"]?["Log"] as JsonArray ?? []).OfType<JsonObject>().Select(probe =>
                new HealthProbe(Time(probe["Start"]) ?? default, Time(probe["End"]) ?? default, probe["ExitCode"]?.GetValue<int>() ?? 0, Text(probe["Output"])))],
        };
    }

    /// <summary>What of the configuration the engine knows: enough to give the container its network.</summary>
    private static ContainerConfig ConfigOf(JsonNode json, JsonNode config, JsonNode host, Dictionary<string, string> labels)
    {
        var kept = PauseRequest.KeptIn(labels);
        var hostname = Text(kept?["Hostname"]) is { Length: > 0 } chosen ? chosen : Text(config["Hostname"]);
        var spec = new ContainerSpec { Image = Text(config["Image"]), Hostname = hostname, Tty = Is(config["Tty"]) };
        var dns = new ContainerSpec.Types.DNSConfig { Nameservers = { Texts((kept ?? host)["Dns"]) }, Search = { Texts(host["DnsSearch"]) }, Options = { Texts(host["DnsOptions"]) } };
        spec.DnsConfig = dns.CalculateSize() > 0 ? dns : null;
        spec.Hosts.Add(Texts((kept ?? host)["ExtraHosts"]).Select(entry => entry.Split(':', 2)).Select(parts => $"{parts[^1]} {parts[0]}"));
        var wish = labels.TryGetValue(ContainerRequest.WishLabel, out var text) ? JsonSerializer.Deserialize(text, DockerEngineJson.Default.HostOptions) : null;
        return new ContainerConfig
        {
            Name = Text(json["Name"]).TrimStart('/'),
            Spec = spec,
            Owner = labels.GetValueOrDefault(ContainerRequest.OwnerLabel, ""),
            Host = (wish ?? new HostOptions { NetworkMode = Text(host["NetworkMode"]) }) with
            {
                RestartPolicy = new Engine.Containers.RestartPolicy(Text(host["RestartPolicy"]?["Name"])),
                AutoRemove = Is(host["AutoRemove"]),
            },
        };
    }

    private static string Text(JsonNode? json) => EngineMessage.Text(json);

    private static bool Is(JsonNode? json) => json?.GetValue<bool>() == true;

    private static IEnumerable<string> Texts(JsonNode? json) => (json as JsonArray ?? []).Select(Text);

    // The year 1 stands for never.
    private static DateTimeOffset? Time(JsonNode? json) =>
        DateTimeOffset.TryParse(Text(json), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) && time.Year > 1 ? time : null;
}
