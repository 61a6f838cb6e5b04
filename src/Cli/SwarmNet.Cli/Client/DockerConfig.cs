using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Linux;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Client;

/// <summary>The folder that Docker's CLI keeps its settings in: credentials, contexts, certificates.</summary>
/// <param name="Folder">Such as <c>/root/.docker</c>.</param>
internal sealed record DockerConfig(string Folder)
{
    private static readonly JsonSerializerOptions s_indented = new(JsonSerializerDefaults.General) { WriteIndented = true, IndentCharacter = '\t', IndentSize = 1 };

    /// <summary>What <c>docker login</c> and <c>docker context use</c> have written; absent when there is none.</summary>
    public Json Read()
    {
        try
        {
            return StoredPath.IsFile(FilePath) ? Read(FilePath) : Json.Absent;
        }
        catch (UnauthorizedAccessException) when (!File.Exists(FilePath))
        {
            // HOME is another user's, as after su. Nothing can be overwritten there either.
            return Json.Absent;
        }
    }

    /// <summary>The file of settings.</summary>
    public string FilePath => Path.Combine(Folder, "config.json");

    /// <summary>Replaces the settings, which nobody else may read. A crash leaves the old or the new ones.</summary>
    public void Write(JsonObject settings)
    {
        PrivateFiles.CreateFolder(Folder);
        var target = LocalFiles.Current.ReadLink(FilePath) is null ? FilePath
            : File.ResolveLinkTarget(FilePath, returnFinalTarget: true)!.FullName;
        if (LocalFiles.Current.StatusOf(target) is { IsRegular: false })
        {
            throw new IOException($"{FilePath} is not a regular file, so the settings cannot be saved: remove it, or set DOCKER_CONFIG");
        }

        PrivateFiles.Replace(target, output => output.Write(Encoding.UTF8.GetBytes(settings.ToJsonString(s_indented))));
    }

    public ContextStore Contexts => new(Folder);

    /// <summary>Chooses the context of later commands; empty for the default one.</summary>
    public void SetCurrentContext(string name)
    {
        const string Key = "currentContext";
        var old = Read();
        if (old.Text(Key) == name)
        {
            return;
        }

        var settings = old.Exists ? old.ToNode() : [];
        settings[Key] = name;
        if (name.Length == 0)
        {
            settings.Remove(Key);
        }

        Write(settings);
    }

    /// <summary>A JSON file of the folder; absent when it is empty.</summary>
    public static Json Read(string path)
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
