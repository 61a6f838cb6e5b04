using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Plugins;

/// <summary>A plugin of Docker's CLI, such as Compose: a program <c>docker-NAME</c> in one of Docker's plugin folders.</summary>
/// <param name="Name">The command that runs it.</param>
/// <param name="Path">The program.</param>
/// <param name="Metadata">What it says about itself.</param>
/// <param name="Error">Why it cannot be used; null if it can.</param>
internal sealed record CliPlugin(string Name, string Path, Json Metadata, string? Error)
{
    private const string Prefix = "docker-";

    private static readonly string[] s_systemFolders =
    [
        "/usr/local/lib/docker/cli-plugins", "/usr/local/libexec/docker/cli-plugins",
        "/usr/lib/docker/cli-plugins", "/usr/libexec/docker/cli-plugins",
    ];

    private static string Suffix => OperatingSystem.IsWindows() ? ".exe" : "";

    /// <summary>The first plugin of that name in Docker's search order, or null. Runs it to get its metadata.</summary>
    public static CliPlugin? Find(CliContext context, string name) =>
        IsName(name) && Folders(context).Select(folder => System.IO.Path.Combine(folder, Prefix + name + Suffix))
            .FirstOrDefault(Exists) is { } path
            ? Load(name, path)
            : null;

    /// <summary>All plugins by name, except those that a command of <paramref name="root"/> hides.</summary>
    public static List<CliPlugin> All(CliContext context, Command root) =>
    [
        .. Folders(context).Where(Directory.Exists)
            .SelectMany(folder => Directory.EnumerateFiles(folder, $"{Prefix}*{Suffix}", new EnumerationOptions()))
            .Select(path => System.IO.Path.GetFileName(path)[Prefix.Length..^Suffix.Length])
            .Distinct().Where(name => root.Find(name) is null).Order(StringComparer.Ordinal)
            .Select(name => Find(context, name)).OfType<CliPlugin>(),
    ];

    /// <summary>As in <c>ClientInfo.Plugins</c> of <c>docker info</c>, where Ansible looks for Compose.</summary>
    public JsonObject ToJson()
    {
        var json = Metadata.ValueKind == JsonValueKind.Object ? Metadata.ToNode() : [];
        json[nameof(Name)] = Name;
        json[nameof(Path)] = Path;
        if (Error is not null)
        {
            json["Err"] = Error;
        }

        return json;
    }

    private static bool IsName(string name) =>
        name is [>= 'a' and <= 'z', ..] && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c));

    // File.Exists is true for a dangling link, which an uninstalled plugin often leaves behind.
    private static bool Exists(string path) => File.Exists(path) && File.ResolveLinkTarget(path, returnFinalTarget: true)?.Exists != false;

    private static IEnumerable<string> Folders(CliContext context) =>
    [
        .. ClientDefaults.Settings(context).Items("cliPluginsExtraDirs").Select(folder => folder.Text()).Where(folder => folder.Length > 0),
        System.IO.Path.Combine(context.EngineChoice.Config.Folder, "cli-plugins"),
        .. OperatingSystem.IsWindows()
            ? [$"{Environment.GetFolderPath(Environment.SpecialFolder.ProgramFiles)}/Docker/cli-plugins"]
            : s_systemFolders,
    ];

    private static CliPlugin Load(string name, string path)
    {
        try
        {
            using var process = Programs.Start(new ProcessStartInfo(System.IO.Path.GetFullPath(path), ["docker-cli-plugin-metadata"])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            });
            process.StandardInput.Close();
            using var output = process.StandardOutput;
            var bytes = BoundedInput.Bytes(output.BaseStream, "its metadata");
            process.WaitForExit();
            if (process.ExitCode != 0)
            {
                return new(name, path, Json.Absent, $"failed to fetch metadata: exit status {process.ExitCode}");
            }

            var metadata = Json.Parse(bytes);
            var schema = metadata.Text("SchemaVersion");
            return new(name, path, metadata,
                schema is not ['0' or '1', '.', ..] ? $"plugin SchemaVersion \"{schema}\" is not supported: must be lower than 2.0.0"
                : metadata.Text("Vendor").Length == 0 ? "plugin metadata does not define a vendor"
                : null);
        }
        catch (Exception error) when (error is Win32Exception or JsonException or CliException)
        {
            return new(name, path, Json.Absent, $"failed to fetch metadata: {error.Message}");
        }
    }
}
