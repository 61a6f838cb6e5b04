using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Client;

/// <summary>The folder that Docker's CLI keeps its settings in: credentials, contexts, certificates.</summary>
/// <param name="Folder">Such as <c>/root/.docker</c>.</param>
internal sealed record DockerConfig(string Folder)
{
    private static readonly JsonSerializerOptions s_indented = new(JsonSerializerDefaults.General) { WriteIndented = true, IndentCharacter = '\t', IndentSize = 1 };

    /// <summary>What <c>docker login</c> and <c>docker context use</c> have written; absent when there is none.</summary>
    public Json Read()
    {
        return File.Exists(FilePath) ? Read(FilePath) : Json.Absent;
    }

    /// <summary>The file of settings.</summary>
    public string FilePath => Path.Combine(Folder, "config.json");

    /// <summary>Replaces the settings, which nobody else may read. A crash leaves the old or the new ones.</summary>
    public void Write(JsonObject settings)
    {
        Directory.CreateDirectory(Folder, DurableFile.Secret | UnixFileMode.UserExecute);
        var target = new FileInfo(FilePath).LinkTarget is null ? FilePath : File.ResolveLinkTarget(FilePath, returnFinalTarget: true)!.FullName;
        DurableFile.Replace(target, Encoding.UTF8.GetBytes(settings.ToJsonString(s_indented)), DurableFile.Secret);
    }

    /// <summary>The engine of a context, made by <c>docker context create</c>.</summary>
    public EngineHost HostOf(string context)
    {
        // Folders are named after the context's digest: any name will do.
        var id = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(context)));
        var path = Path.Combine(Folder, "contexts", "meta", id, "meta.json");
        if (!File.Exists(path))
        {
            throw EngineChoice.Unresolved($"context \"{context}\": context not found: open {path}: no such file or directory");
        }

        var endpoint = Read(path).At("Endpoints", "docker");
        var skipVerify = endpoint.IsTrue("SkipTLSVerify");
        var certificates = Path.Combine(Folder, "contexts", "tls", id, "docker");
        var tls = Directory.Exists(certificates) || skipVerify ? EngineTls.InFolder(certificates, !skipVerify) : null;
        return EngineHost.TryParse(endpoint.Text("Host"), tls, out var host, out var error) ? host : throw EngineChoice.Unresolved($"context \"{context}\": {error}");
    }

    private static Json Read(string path)
    {
        try
        {
            var text = BoundedInput.Text(path);
            return string.IsNullOrWhiteSpace(text) ? Json.Absent : Json.Parse(Encoding.UTF8.GetBytes(text));
        }
        catch (JsonException error)
        {
            throw new CliException($"Error parsing config file ({path}): {error.Message}");
        }
    }
}
