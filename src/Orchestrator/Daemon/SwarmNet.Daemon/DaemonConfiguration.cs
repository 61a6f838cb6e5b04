using System.Text.Json;
using SwarmNet.Engine.Registry;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>A daemon's configuration: a JSON file in the form of Docker's <c>daemon.json</c>, and flags, which count more.</summary>
/// <param name="File">Path of the file.</param>
/// <param name="Flags">Values of the settings that were given as flags.</param>
public sealed record DaemonConfiguration(string File, IReadOnlyDictionary<DaemonSetting, IReadOnlyList<string>> Flags)
{
    /// <summary>Read when it is there; another one must be there.</summary>
    public const string DefaultFile = "/etc/swarmnet/daemon.json";

    private const int MaxFileBytes = 256 << 10;

    /// <summary>Reads all of it. Throws <see cref="FormatException"/> with a sentence that names the setting.</summary>
    public DaemonOptions Load()
    {
        var options = new DaemonOptions { Registries = new RegistryOptions { CertificateFolders = [Path.Combine(Path.GetDirectoryName(Path.GetFullPath(File))!, "certs.d"), .. new RegistryOptions().CertificateFolders] } };
        foreach (var (setting, values) in ReadFile().Where(setting => !Flags.ContainsKey(setting.Key)))
        {
            options = Set(options, setting, values, $"\"{setting.Key}\" in {File}");
        }

        foreach (var (setting, values) in Flags)
        {
            options = Set(options, setting, values, $"--{setting.Flag}");
        }

        options.Check();
        return options;
    }

    private static DaemonOptions Set(DaemonOptions options, DaemonSetting setting, IReadOnlyList<string> values, string where)
    {
        try
        {
            return values.Aggregate(options, setting.Set);
        }
        catch (FormatException e)
        {
            throw new FormatException($"{where}: {e.Message}", e);
        }
    }

    private Dictionary<DaemonSetting, IReadOnlyList<string>> ReadFile()
    {
        if (File == DefaultFile && !System.IO.File.Exists(File))
        {
            return [];
        }

        try
        {
            using var input = System.IO.File.OpenRead(File);
            var content = new byte[MaxFileBytes + 1];
            var length = input.ReadAtLeast(content, content.Length, throwOnEndOfStream: false);
            using var document = length <= MaxFileBytes
                ? JsonDocument.Parse(content.AsMemory(0, length))
                : throw new FormatException($"{File} is larger than the limit of {MaxFileBytes >> 10} KiB");
            return document.RootElement.ValueKind == JsonValueKind.Object
                ? document.RootElement.EnumerateObject().ToDictionary(Find, Values)
                : throw new FormatException($"{File} holds no JSON object");
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            throw new FormatException($"{File} cannot be read: {e.Message}", e);
        }
        catch (ArgumentException e)
        {
            throw new FormatException($"{File} names a setting twice", e);
        }
    }

    private DaemonSetting Find(JsonProperty property) => DaemonSetting.All.FirstOrDefault(setting => setting.Key == property.Name)
        ?? throw new FormatException($"{File}: there is no setting \"{property.Name}\"{Suggestion.For(property.Name, DaemonSetting.All.Select(setting => setting.Key))}");

    /// <summary>A value as flags would have it.</summary>
    private IReadOnlyList<string> Values(JsonProperty property) => (Find(property).Kind, property.Value.ValueKind) switch
    {
        (SettingKind.Switch, JsonValueKind.True) => ["true"],
        (SettingKind.Switch, JsonValueKind.False) => ["false"],
        (SettingKind.Text, JsonValueKind.String) => [property.Value.GetString()!],
        (SettingKind.List, JsonValueKind.Array) => [.. property.Value.EnumerateArray().Select(item => Item(property.Name, item))],
        (SettingKind.List, JsonValueKind.Object) => [.. property.Value.EnumerateObject().Select(item => $"{item.Name}={Item(property.Name, item.Value)}")],
        var (kind, _) => throw new FormatException($"\"{property.Name}\" in {File} takes {(kind switch { SettingKind.Switch => "true or false", SettingKind.Text => "a text", _ => "a list" })}"),
    };

    /// <summary>Objects in lists are Docker's pools (<c>{"base": ..., "size": ...}</c>) and limits (<c>{"Name": ..., "Soft": ..., "Hard": ...}</c>).</summary>
    private string Item(string name, JsonElement item) => item.ValueKind switch
    {
        JsonValueKind.String => item.GetString()!,
        JsonValueKind.Number => item.GetRawText(),
        JsonValueKind.Object when item.TryGetProperty("Soft", out var soft) && item.TryGetProperty("Hard", out var hard) => $"{soft.GetRawText()}:{hard.GetRawText()}",
        JsonValueKind.Object => string.Join(',', item.EnumerateObject().Select(field => $"{field.Name}={Item(name, field.Value)}")),
        _ => throw new FormatException($"\"{name}\" in {File} holds {item.GetRawText()}, which is no text"),
    };
}
