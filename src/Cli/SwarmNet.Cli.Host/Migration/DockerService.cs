using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Daemon.Sockets;
using SwarmNet.Features.Migration;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Cli.Migration;

/// <summary>The Docker Engine of this host, as a process and as units of systemd.</summary>
internal static class DockerService
{
    public const string Unit = "docker.service";

    /// <summary>Whether it answers. The process comes first, because a connection would start it through <c>docker.socket</c>.</summary>
    public static bool Answers => ProcessFolder is not null && DockerSocket.HasOtherEngine(DockerSocket.DefaultPath);

    /// <summary>Its folder in <c>/proc</c>; null if it does not run. An engine in a container has another network namespace.</summary>
    public static string? ProcessFolder => Directory.EnumerateDirectories("/proc").FirstOrDefault(folder =>
    {
        try
        {
            return char.IsAsciiDigit(folder[^1]) && File.ReadAllText($"{folder}/comm") == "dockerd\n"
                && new FileInfo($"{folder}/ns/net").LinkTarget == new FileInfo("/proc/self/ns/net").LinkTarget;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    });

    /// <summary>The units that exist, and whether each is enabled.</summary>
    public static Dictionary<string, bool> Units() => ((string[])["docker.socket", Unit]).Where(unit => Ask("cat", unit).Code == 0)
        .ToDictionary(unit => unit, unit => Ask("is-enabled", unit).Code == 0);

    /// <summary>Its settings in the form of <c>daemon.json</c>: those of its file, its flags and its environment.</summary>
    public static JsonObject Settings()
    {
        var process = ProcessFolder ?? throw new CliException("Docker is not running. Start it, and run the command again.");
        var flags = DockerSettings.OfFlags(File.ReadAllText($"{process}/cmdline").Split('\0'), out var path);
        var settings = ReadSettings(path ?? "/etc/docker/daemon.json");
        flags.ToList().ForEach(flag => settings[flag.Key] = flag.Value?.DeepClone());
        foreach (var variable in File.ReadAllText($"{process}/environ").Split('\0').Select(entry => entry.Split('=', 2)))
        {
            if (variable is [var name, { Length: > 0 } value] && name.ToLowerInvariant().Replace('_', '-') is var key
                && key is "http-proxy" or "https-proxy" or "no-proxy")
            {
                settings[key] ??= value;
            }
        }

        return settings;
    }

    /// <summary>A <c>daemon.json</c>, with the keys under "proxies" at the top. A file that is missing is empty.</summary>
    public static JsonObject ReadSettings(string path)
    {
        try
        {
            var text = StoredPath.IsFile(path) ? File.ReadAllText(path) : "";
            var settings = string.IsNullOrWhiteSpace(text) ? [] : JsonNode.Parse(text)?.AsObject() ?? [];
            if (settings.Remove("proxies", out var proxies))
            {
                proxies?.AsObject().ToList().ForEach(proxy => settings[proxy.Key] = proxy.Value?.DeepClone());
            }

            return settings;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            throw new CliException($"{path} cannot be read: {e.Message}");
        }
    }

    /// <summary>Stops it for good: started again, it would run this node's tasks a second time.</summary>
    public static void Stop(Dictionary<string, bool> units)
    {
        if (ProcessFolder is not null || Ask("is-enabled", Unit).Output != "masked")
        {
            // This fails for a unit that is masked already.
            _ = Ask(["disable", .. units.Keys]);
            Systemctl(["stop", .. units.Keys]);
        }

        // A unit whose file is in /etc cannot be masked. It gets a condition that never holds.
        var unmasked = units.Keys.Where(unit => Ask("mask", unit).Code != 0).ToList();
        foreach (var guard in unmasked.Select(GuardOf).Where(guard => !HasGuard(guard)))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(guard)!);
            DurableFile.Replace(
                guard, Encoding.UTF8.GetBytes(GuardText(guard)), DurableFile.Secret | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
        }

        if (unmasked.Count > 0)
        {
            Systemctl("daemon-reload");
        }
    }

    /// <summary>
    /// Deletes the VXLAN devices that a stopped Docker leaves in the namespaces of its overlays, where they hold the networks' VNIs.
    /// Docker itself does that when it starts (libnetwork, <c>cleanupStaleSandboxes</c>).
    /// </summary>
    public static void RemoveTunnels(string execRoot)
    {
        var folder = Path.Combine(execRoot, "netns");
        foreach (var path in StoredPath.IsFolder(folder) ? Directory.GetFiles(folder, "*-*") : [])
        {
            // A file on which no namespace is mounted is on its folder's device.
            if (FileListing.StatusOf(path)?.Id.Device != FileListing.StatusOf(folder)?.Id.Device)
            {
                using var overlay = NetworkNamespace.Open(path);
                using var links = Rtnetlink.Open(overlay);
                foreach (var link in links.GetLinks().Where(link => link.Kind == "vxlan"))
                {
                    links.Execute(new RtnetlinkBatch().DeleteLink(link.Name, ignoreMissing: true));
                }
            }
        }
    }

    public static void Start(Dictionary<string, bool> units)
    {
        if (units.Keys.Select(GuardOf).Where(HasGuard).ToList() is { Count: > 0 } guards)
        {
            guards.ForEach(guard => DurableFile.Delete(guard));
            Systemctl("daemon-reload");
        }

        Systemctl(["unmask", .. units.Keys]);
        if (units.ContainsValue(true))
        {
            Systemctl(["enable", .. units.Where(unit => unit.Value).Select(unit => unit.Key)]);
        }

        Systemctl(["start", .. units.Keys]);
    }

    private static string GuardOf(string unit) => $"/etc/systemd/system/{unit}.d/zz-swarmnet.conf";

    private static string GuardText(string path) =>
        $"# This host runs SwarmNet. \"swarm migrate --back\" removes this file.\n[Unit]\nConditionPathExists=!{path}\n";

    /// <summary>Throws if the file has other lines than those that a migration writes.</summary>
    private static bool HasGuard(string path) => StoredPath.IsFile(path) && (File.ReadAllText(path) == GuardText(path) ? true
        : throw new CliException($"{path} has been edited. Move your lines to another file, delete it, and run the command again."));

    public static void Systemctl(params string[] arguments)
    {
        if (Ask(arguments) is (not 0, var output))
        {
            throw new CliException($"systemctl {string.Join(' ', arguments)} failed: {output}");
        }
    }

    public static (int Code, string Output) Ask(params string[] arguments)
    {
        try
        {
            using var process =
                Programs.Start(
                    new ProcessStartInfo("systemctl", arguments) { RedirectStandardOutput = true, RedirectStandardError = true });
            var (output, errors) = process.ReadAllText();
            process.WaitForExit();
            return (process.ExitCode, (output + errors).Trim());
        }
        catch (Win32Exception e)
        {
            throw new CliException($"A migration stops and starts the daemons with systemctl: {e.Message}");
        }
    }
}
