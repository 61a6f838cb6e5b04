using System.Text.Json;
using System.Text.RegularExpressions;

namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>Reads the whole state of one engine during one sequence.</summary>
internal sealed partial class Observer(EngineSocket engine, Pseudonyms names)
{
    // Most objects do not change in a step, and flattening them again would cost more than the step itself.
    private readonly Dictionary<(string Prefix, string Json), Observation> _flattened = [];
    private string _since = Now();
    private string? _until;

    public static string Now() => $"{(DateTime.UtcNow - DateTime.UnixEpoch).Ticks * 100:D19}".Insert(10, ".");

    public static IEnumerable<JsonElement> EventsOf(Answer answer) =>
        answer.Text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonElement.Parse(line));

    /// <summary>Later observations leave out the events that the last one had.</summary>
    public void EndStep() => _since = _until ?? _since;

    /// <summary>Waits until no container is starting, ending, restarting or being removed, and reads everything.</summary>
    public async Task<Observation> ObserveAsync(TimeSpan timeout)
    {
        Observation seen = [];
        List<(Answer Inspect, string? Report)> containers = [];
        List<JsonElement> listed = [];
        var unsettled = "";
        if (!await EngineSocket.UntilAsync(async () => (unsettled = await ReadContainersAsync()).Length == 0, timeout))
        {
            seen.Put("", "unsettled", unsettled);
            return seen;
        }

        containers.ForEach(container => NameParts(container.Inspect.Json));
        foreach (var ((inspect, report), summary) in containers.Zip(listed))
        {
            var subject = names.Replace($"{summary.GetProperty("Id")}");
            Add(seen, subject, "", inspect.Text);
            Add(seen, subject, "list", summary.GetRawText());
            seen.AddReport(subject, names.Replace(report ?? ""));
        }

        await AddOtherObjectsAsync(seen);
        await AddEventsAsync(seen);
        return seen;

        async Task<string> ReadContainersAsync()
        {
            containers.Clear();
            listed = [.. (await engine.GetAsync("/containers/json?all=1")).Items().Reverse()];
            foreach (var summary in listed)
            {
                var inspect = await engine.GetAsync($"/containers/{summary.GetProperty("Id")}/json");
                var container = inspect.Json;
                var state = inspect.IsOk ? $"{container.GetProperty("State").GetProperty("Status")}" : "removing";
                var report = state == "running" ? await engine.AskWitnessAsync(container) : null;
                if (state is "restarting" or "removing" || state != $"{summary.GetProperty("State")}"
                    || (state, report) is ("running", null)
                    || (state == "exited" && container.GetProperty("HostConfig").GetProperty("AutoRemove").GetBoolean()))
                {
                    return state;
                }

                containers.Add((inspect, report));
            }

            return "";
        }
    }

    [GeneratedRegex(@"(Less than a|About a|\d+) (second|minute)s?")]
    private static partial Regex Duration();

    /// <summary>What is left of a value that describes the engine's own storage, a time or the words of an error.</summary>
    private static string Comparable(string key, string value) => key switch
    {
        "Driver" or "HostConfig.Runtime" or "image.Size" or "image.VirtualSize" or "image.SharedSize" or "image.DockerVersion" => "",
        _ when key.Contains("GraphDriver.", StringComparison.Ordinal) => "",

        // The test turns Docker's firewall off.
        "network.Options.com.docker.network.bridge.enable_ip_masquerade" => "set",
        "State.Pid" or "State.Error" or "list.Created" or "NetworkSettings.SandboxKey" or "NetworkSettings.SandboxID" => "set",
        _ when key.EndsWith(".EndpointID", StringComparison.Ordinal) => "set",
        "list.Status" => Duration().Replace(value, "TIME"),
        _ => value,
    };

    private void NameParts(JsonElement container)
    {
        var name = container.GetProperty("Config").GetProperty("Labels").GetProperty("witness");
        foreach (var mount in container.GetProperty("Mounts").EnumerateArray())
        {
            if (mount.TryGetProperty("Name", out var volume) && volume.GetString() is { Length: 64 } id)
            {
                names.NameId(id, $"{name}{mount.GetProperty("Destination")}");
            }
        }

        if (container.GetProperty("NetworkSettings").GetProperty("Networks") is { ValueKind: JsonValueKind.Object } networks)
        {
            foreach (var network in networks.EnumerateObject())
            {
                names.NameAddress($"{network.Value.GetProperty("IPAddress")}", $"{name}@{network.Name}");
            }
        }
    }

    private async Task AddOtherObjectsAsync(Observation seen)
    {
        foreach (var volume in (await engine.GetAsync("/volumes")).Items("Volumes"))
        {
            var (subject, folder) = (names.Replace($"{volume.GetProperty("Name")}"), engine.Root + volume.GetProperty("Mountpoint"));
            Add(seen, subject, "volume", volume.GetRawText());
            var entries = Directory.Exists(folder) ? Directory.GetFileSystemEntries(folder, "*", SearchOption.AllDirectories) : [];
            seen.Put(subject, "volume.content", Observation.Sorted(entries.Select(path =>
                $"{path[folder.Length..]} {(int)File.GetUnixFileMode(path) & 0x1ff:x} "
                + $"{(File.Exists(path) ? File.ReadAllText(path) : "")}")));
        }

        // Docker hides an untagged image that has children unless all are asked for.
        foreach (var image in (await engine.GetAsync("/images/json?all=1")).Items())
        {
            var subject = names.Replace($"{image.GetProperty("Id")}");
            seen[(subject, "exists")] = "image";
            seen.AddJson(subject, "image.RepoTags", image.GetProperty("RepoTags"));
        }

        foreach (var network in (await engine.GetAsync("/networks")).Items())
        {
            var subject = $"{network.GetProperty("Name")}";
            seen[(subject, "exists")] = "network";
            if (subject is "n1" or "n2" or "bridge")
            {
                Add(seen, subject, "network", (await engine.GetAsync($"/networks/{subject}")).Text);
            }
        }
    }

    private async Task AddEventsAsync(Observation seen)
    {
        var events = EventsOf(await engine.GetAsync($"/events?since={_since}&until={_until = Now()}")).Select(one => (
            Kind: $"{one.GetProperty("Type")}.{$"{one.GetProperty("Action")}".Split(':')[0]}",
            Actor: JsonElement.Parse(names.Replace(one.GetProperty("Actor").GetRawText())))).ToList();
        foreach (var group in events.GroupBy(one => one.Kind, one => one.Actor))
        {
            seen.Put("", $"events.{group.Key}", Observation.Sorted(group.Select(actor => $"{actor.GetProperty("ID")}")));
            var attributes = group.Select(actor => actor.GetProperty("Attributes")).Where(map => map.ValueKind == JsonValueKind.Object)
                .SelectMany(map => map.EnumerateObject());
            foreach (var values in attributes.GroupBy(field => field.Name, field => $"{field.Value}"))
            {
                var isMeasured = values.Key is "execDuration" or "reclaimed";
                seen.Put("", $"events.{group.Key}.{values.Key}", isMeasured ? "set" : Observation.Sorted(values.Distinct()));
            }
        }

        // Docker publishes the other events of a container from several threads, in no fixed order.
        var ordered = events.Where(one => one.Kind is "container.create" or "container.start" or "container.die" or "container.destroy");
        seen.Put("", "events.order", Observation.Sorted(ordered.GroupBy(one => $"{one.Actor.GetProperty("ID")}", one => one.Kind[10..])
            .Select(kinds => $"{kinds.Key} {string.Join(' ', kinds)}")));
    }

    public void Add(Observation seen, string subject, string prefix, string json)
    {
        if (!_flattened.TryGetValue((prefix, json), out var flat))
        {
            flat = _flattened[(prefix, json)] = [];
            flat.AddJson("", prefix, JsonElement.Parse(names.Replace(json)));
        }

        seen[(subject, "exists")] = prefix is "" or "list" ? "container" : prefix;
        foreach (var ((_, key), value) in flat)
        {
            seen.Put(subject, key, Comparable(key, value));
        }
    }
}
