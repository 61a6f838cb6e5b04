using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Engine;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.DockerEngine;

/// <summary>
/// An OCI runtime that the engine is given: its own one, but a container of ours is put into the network namespace that waits for it. So everything of its network is there
/// before its first instruction, and the engine's own networks have no part in it.
/// </summary>
internal sealed class NamespaceRuntime(DockerEngineOptions options)
{
    /// <summary>What the engine calls it (<c>HostConfig.Runtime</c>).</summary>
    public const string Name = "swarmnet";

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    private string Program => Path.Combine(options.StateFolder, "runtime");

    /// <summary>Links to the network namespaces, by container id.</summary>
    private string Namespaces => Path.Combine(options.RunFolder, "netns");

    /// <summary>Lets the container with that id start, in that namespace.</summary>
    public void Provide(string id, string path)
    {
        Directory.CreateDirectory(Namespaces);
        Withdraw(id);
        File.CreateSymbolicLink(Path.Combine(Namespaces, id), path);
    }

    /// <summary>The path that was provided; null for none.</summary>
    public string? NamespaceOf(string id) => new FileInfo(Path.Combine(Namespaces, id)).LinkTarget;

    /// <summary>The container is gone, or has no network any more.</summary>
    public void Withdraw(string id)
    {
        if (StoredPath.IsFolder(Namespaces))
        {
            File.Delete(Path.Combine(Namespaces, id));
        }
    }

    /// <summary>Writes the program, and tells the engine of it where it does not know it: by its configuration file, which it is asked to read again. What runs notices nothing.</summary>
    /// <exception cref="ContainerException">The engine cannot be told; the message says how to do it by hand.</exception>
    public async Task RegisterAsync(DockerApi engine, JsonNode info, CancellationToken cancellationToken)
    {
        Write(PathOfDefault(info));
        if (IsKnown(info))
        {
            return;
        }

        try
        {
            var process = int.Parse((await File.ReadAllTextAsync(options.ProcessIdFile, cancellationToken)).Trim(), CultureInfo.InvariantCulture);
            AddTo(ConfigurationOf(process));
            Signal(process);
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            patience.CancelAfter(s_patience);
            while (!IsKnown((await engine.AskAsync(HttpMethod.Get, "/info", patience.Token))!))
            {
                await Task.Delay(100, patience.Token);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException or JsonException or LinuxException
            || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            throw new ContainerException(
                $"the Docker engine has to be given the runtime \"{Name}\", which did not work ({(e is OperationCanceledException ? "it did not take it up" : e.Message)}): "
                + $"add \"runtimes\": {{\"{Name}\": {{\"path\": \"{Program}\"}}}} to {options.ConfigurationFile} and let the engine read it again (systemctl reload docker)",
                ContainerError.NotStarted,
                e);
        }
    }

    private static string PathOfDefault(JsonNode info) =>
        EngineMessage.Text(info["DefaultRuntime"]) is not Name and var name && EngineMessage.Text(info["Runtimes"]?[name]?["path"]) is { Length: > 0 } path ? path : "runc";

    private static unsafe void Signal(int process)
    {
        if (kill(process, SIGHUP) != 0)
        {
            throw new LinuxException("ask the engine to read its configuration again", LinuxException.LastErrno);
        }
    }

    /// <summary>The file that the engine reads: the one on its command line, else Docker's usual one.</summary>
    private string ConfigurationOf(int process)
    {
        var arguments = Encoding.UTF8.GetString(File.ReadAllBytes($"/proc/{process}/cmdline")).Split('\0');
        const string Flag = "--config-file";
        var at = Array.FindIndex(arguments, argument => argument == Flag || argument.StartsWith(Flag + "=", StringComparison.Ordinal));
        return at < 0 ? options.ConfigurationFile : arguments[at] == Flag ? arguments[at + 1] : arguments[at][(Flag.Length + 1)..];
    }

    private void AddTo(string file)
    {
        var text = StoredPath.IsFile(file) ? File.ReadAllText(file) : "";
        var configuration = string.IsNullOrWhiteSpace(text) ? [] : JsonNode.Parse(text) as JsonObject ?? throw new FormatException($"{file} has no object");
        if (configuration["runtimes"] is not JsonObject runtimes)
        {
            configuration["runtimes"] = runtimes = [];
        }

        runtimes[Name] = new JsonObject { ["path"] = Program };
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);

        // Whole or not at all: without its configuration the engine would not start any more.
        File.WriteAllText(file + ".new", configuration.ToJsonString(new JsonSerializerOptions { WriteIndented = true }) + "\n");
        if (StoredPath.IsFile(file))
        {
            File.SetUnixFileMode(file + ".new", File.GetUnixFileMode(file));
        }

        try
        {
            File.Move(file + ".new", file, overwrite: true);
        }
        finally
        {
            File.Delete(file + ".new");
        }
    }

    private bool IsKnown(JsonNode info) => EngineMessage.Text(info["Runtimes"]?[Name]?["path"]) == Program;

    /// <summary>A script: the engine calls its runtime a dozen times for each container, and but for one of them it is only passed on.</summary>
    private void Write(string runtime)
    {
        Directory.CreateDirectory(options.StateFolder);
        File.WriteAllText(Program + ".new", $$"""
            #!/bin/sh
            # {{runtime}}, except that the network namespace of a container is the one that waits for it.
            for a; do
              case $k in --bundle) b=$a;; --log) l=$a;; esac
              k=$a; [ "$a" = create ] && c=1
            done
            if [ "$c" ] && grep -qF '{"type":"network"}' "$b/config.json"; then
              ns={{Namespaces}}/$a
              [ -e "$ns" ] && sed -i 's|{"type":"network"}|{"type":"network","path":"'"$ns"'"}|' "$b/config.json" && grep -qF "\"path\":\"$ns\"" "$b/config.json" ||
                { printf '{"level":"error","msg":"its network is gone: only the swarm starts this container"}\n' >> "$l"; exit 1; }
            fi
            exec {{runtime}} "$@"

            """);
        File.SetUnixFileMode(Program + ".new", (UnixFileMode)0x1ED);
        File.Move(Program + ".new", Program, overwrite: true);
    }
}
