using System.Text.Json.Nodes;
using SwarmNet.Daemon;

namespace SwarmNet.Cli.Migration;

/// <summary>Decides which settings of a Docker Engine become settings of this host's daemon. It does no IO.</summary>
internal static class DockerSettings
{
    // Each daemon has its own.
    private static readonly string[] s_own = ["data-root", "graph", "exec-root", "pidfile", "cgroup-parent", "live-restore"];

    // Addresses that Docker still holds while both daemons run, and who may use the API.
    private static readonly string[] s_manual =
        ["hosts", "group", "tls", "tlsverify", "tlscacert", "tlscert", "tlskey", "metrics-addr", "bip", "fixed-cidr-v6"];

    private static IEnumerable<DaemonSetting> Known => DaemonSetting.All.Concat(UnsupportedSettings.All);

    /// <summary>The flags of <c>dockerd</c> as keys of <c>daemon.json</c>.</summary>
    public static JsonObject OfFlags(IReadOnlyList<string> arguments, out string? configFile)
    {
        (var settings, configFile) = (new JsonObject(), null);
        for (var i = 1; i < arguments.Count; i++)
        {
            var parts = arguments[i] is ['-', not '-', not '=', ..] and var joined ? [joined[..2], joined[2..]]
                : arguments[i].Split('=', 2);
            var setting =
                Known.FirstOrDefault(one => parts[0] == $"--{one.Flag}" || (one.Shorthand != "" && parts[0] == $"-{one.Shorthand}"));
            if (setting is null && parts[0] != "--config-file")
            {
                continue;
            }

            var value = parts.Length > 1 ? parts[1] : setting?.Kind == SettingKind.Switch ? "true"
                : arguments.ElementAtOrDefault(++i) ?? "";
            if (setting is null)
            {
                configFile = value;
            }
            else if (setting.Kind == SettingKind.List)
            {
                (settings[setting.Key] ??= new JsonArray()).AsArray().Add((JsonNode)value);
            }
            else
            {
                settings[setting.Key] = setting.Kind == SettingKind.Switch ? value is not ("false" or "0") : (JsonNode)value;
            }
        }

        return settings;
    }

    /// <summary>The daemon's settings with Docker's added. A value that the daemon has already is kept, and lists are joined.</summary>
    /// <param name="own">The daemon's file.</param>
    /// <param name="docker">Docker's settings.</param>
    /// <param name="refusal">Why the daemon would not start with such a file; null if it would.</param>
    /// <param name="findings">Gets a line for each setting that is not carried over.</param>
    public static JsonObject Merge(JsonObject own, JsonObject docker, Func<JsonObject, string?> refusal, Findings findings)
    {
        var merged = own;
        List<string> added = [];

        // The options of a driver are checked against the driver, so they come after it.
        foreach (var (key, value) in docker.Where(one => one.Value is not null && !s_own.Contains(one.Key))
            .OrderBy(one => one.Key == "default-runtime").ThenBy(one => one.Key, StringComparer.Ordinal))
        {
            var next = merged.DeepClone().AsObject();
            next[key] = (next[key], value) is (JsonArray ours, JsonArray theirs)
                ? new JsonArray([.. ours.Concat(theirs).DistinctBy(item => item?.ToJsonString()).Select(item => item?.DeepClone())])
                : next[key]?.DeepClone() ?? value!.DeepClone();
            if (key == "hosts" && value is JsonArray hosts && hosts.All(host => $"{host}" is "fd://" or "unix:///var/run/docker.sock"))
            {
                continue;
            }

            if (s_manual.Contains(key))
            {
                findings.Warnings.Add($"Docker's setting {key} is not copied. If you need it, set it when Docker has stopped.");
            }
            else if (refusal(next) is { } reason)
            {
                findings.Losses.Add($"Docker's setting {key} cannot be copied: {reason}");
            }
            else if (merged[key] is not (null or JsonArray) && !JsonNode.DeepEquals(merged[key], value))
            {
                findings.Warnings.Add($"Docker's setting {key} is not copied, because this daemon has another value.");
            }
            else if (UnsupportedSettings.All.All(setting => setting.Key != key) && !JsonNode.DeepEquals(merged, next))
            {
                merged = next;
                added.Add(key);
            }
        }

        if (added.Count > 0)
        {
            findings.Effects.Add($"These settings are copied: {string.Join(", ", added)}.");
        }

        return merged;
    }
}
