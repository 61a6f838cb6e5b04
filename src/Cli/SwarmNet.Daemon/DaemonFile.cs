using System.Text.Json;
using SwarmNet.Grammar;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>Reads <c>daemon.json</c> into values as flags would have them.</summary>
/// <param name="path">The file.</param>
/// <param name="problems">Gets a sentence for each mistake.</param>
internal sealed class DaemonFile(string path, List<string> problems)
{
    private const int MaxFileBytes = 256 << 10;

    private static IEnumerable<DaemonSetting> Known => DaemonSetting.All.Concat(UnsupportedSettings.All);

    /// <summary>Throws <see cref="FormatException"/> for a file that is too large or no text.</summary>
    public static string ReadText(string path, int maxBytes)
    {
        using var input = File.OpenRead(path);
        var content = new byte[maxBytes + 1];
        var length = input.ReadAtLeast(content, content.Length, throwOnEndOfStream: false);
        return length > maxBytes ? throw new FormatException($"{path} is larger than the limit of {maxBytes >> 10} KiB")
            : TextFile.TryDecode(content.AsSpan(0, length), out var text, out var line) ? text
            : throw new FormatException($"{path}:{line}: this line is not valid UTF-8: save the file as UTF-8");
    }

    public Dictionary<DaemonSetting, IReadOnlyList<string>> Read()
    {
        Dictionary<DaemonSetting, IReadOnlyList<string>> settings = [];
        try
        {
            var text = ReadText(path, MaxFileBytes);
            using var document = JsonDocument.Parse(string.IsNullOrWhiteSpace(text) ? "{}" : text);
            var root = document.RootElement.ValueKind == JsonValueKind.Object ? document.RootElement
                : throw new FormatException($"{path} holds no JSON object");
            foreach (var property in root.EnumerateObject().SelectMany(Flattened).Where(one => one.Value.ValueKind != JsonValueKind.Null))
            {
                Add(settings, property);
            }
        }
        catch (JsonException e)
        {
            problems.Add($"{path}:{e.LineNumber + 1} cannot be read as JSON: {e.Message.Split(" LineNumber:")[0]}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidOperationException)
        {
            problems.Add($"{path} cannot be read: {e.Message}");
        }
        catch (FormatException e)
        {
            problems.Add(e.Message);
        }

        return settings;
    }

    private static IEnumerable<JsonProperty> Flattened(JsonProperty property) =>
        property is { Name: "proxies", Value.ValueKind: JsonValueKind.Object } ? [.. property.Value.EnumerateObject()] : [property];

    private static bool IsEmpty(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Array => value.GetArrayLength() == 0,
        JsonValueKind.Object => value.GetPropertyCount() == 0,
        JsonValueKind.String => value.ValueEquals(""),
        var kind => kind == JsonValueKind.Null,
    };

    private void Add(Dictionary<DaemonSetting, IReadOnlyList<string>> settings, JsonProperty property)
    {
        // Docker still reads the older key, which has one address.
        var (key, value) = (property.Name == "host-gateway-ip" ? "host-gateway-ips" : property.Name, property.Value);
        try
        {
            var setting = Known.FirstOrDefault(setting => setting.Key == key) ?? throw new FormatException(
                $"{path}: there is no setting \"{key}\""
                + Suggestion.For(key, Known.Select(setting => setting.Key)).Replace("\n\n", ". ", StringComparison.Ordinal));
            var values = key == property.Name && !UnsupportedSettings.All.Contains(setting) ? Values(setting, value)
                : IsEmpty(value) ? []
                : [value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText()];
            if (values.Count > 0 && !settings.TryAdd(setting, values))
            {
                problems.Add($"{path} names a setting twice: keep one \"{key}\"");
            }
        }
        catch (FormatException e)
        {
            problems.Add(e.Message);
        }
    }

    private List<string> Values(DaemonSetting setting, JsonElement value) => (setting.Kind, value.ValueKind) switch
    {
        (SettingKind.Switch, JsonValueKind.True or JsonValueKind.False) => [value.GetRawText()],
        (SettingKind.Text, JsonValueKind.String) => [value.GetString()!],
        (SettingKind.Text, JsonValueKind.Number) when setting.TypeName is "int" or "bytes" => [value.GetRawText()],
        (SettingKind.List, JsonValueKind.Array) => [.. value.EnumerateArray().Select(item => Item(setting.Key, item))],
        (SettingKind.List, JsonValueKind.Object) => [.. value.EnumerateObject().SelectMany(entry => Entry(setting.Key, entry))],
        (SettingKind.Switch, _) => throw new FormatException($"\"{setting.Key}\" in {path} takes true or false"),
        (SettingKind.Text, _) =>
            throw new FormatException($"\"{setting.Key}\" in {path} takes {(setting.TypeName == "int" ? "a number" : "a text")}"),
        _ => throw new FormatException($"\"{setting.Key}\" in {path} takes a list"),
    };

    private IEnumerable<string> Entry(string key, JsonProperty entry) => (key, entry.Value.ValueKind) switch
    {
        ("default-network-opts", JsonValueKind.Object) =>
            entry.Value.EnumerateObject().Select(option => $"{entry.Name}={option.Name}={Item(key, option.Value)}"),
        ("runtimes", JsonValueKind.Object) => [$"{entry.Name}={RuntimeCommand(entry)}"],
        _ => [$"{entry.Name}={Item(key, entry.Value)}"],
    };

    /// <summary>The path and its arguments, separated by the NUL character, which none of them can hold.</summary>
    private string RuntimeCommand(JsonProperty runtime)
    {
        var (program, arguments) = ("", new List<string>());
        foreach (var field in runtime.Value.EnumerateObject().Where(field => !IsEmpty(field.Value)))
        {
            switch (field.Name, field.Value.ValueKind)
            {
                case ("path", _):
                    program = Item("runtimes", field.Value);
                    break;
                case ("runtimeArgs", JsonValueKind.Array):
                    arguments = [.. field.Value.EnumerateArray().Select(argument => Item("runtimes", argument))];
                    break;
                default:
                    throw new FormatException($"\"runtimes\" in {path}: {field.Name} of {runtime.Name} is not supported in this form: "
                        + "give a \"path\", and optionally a list of \"runtimeArgs\"");
            }
        }

        return program.Length > 0 ? string.Join('\0', [program, .. arguments]) : "";
    }

    /// <summary>
    /// Objects in lists are Docker's pools (<c>base</c>, <c>size</c>) and limits (<c>Name</c>, <c>Soft</c>, <c>Hard</c>).
    /// </summary>
    private string Item(string key, JsonElement item) => item.ValueKind switch
    {
        JsonValueKind.String => item.GetString()!,
        JsonValueKind.Number => item.GetRawText(),
        JsonValueKind.Object when Field(item, "soft") is { } soft && Field(item, "hard") is { } hard => $"{soft}:{hard}",
        JsonValueKind.Object =>
            string.Join(',', item.EnumerateObject().Select(field => $"{field.Name.ToLowerInvariant()}={Item(key, field.Value)}")),
        _ => throw new FormatException($"\"{key}\" in {path} holds {item.GetRawText()}, which is no text"),
    };

    /// <summary>Go reads field names in any case.</summary>
    private static string? Field(JsonElement item, string name) => item.EnumerateObject()
        .Where(field => field.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).Select(field => field.Value.GetRawText())
            .LastOrDefault();
}
