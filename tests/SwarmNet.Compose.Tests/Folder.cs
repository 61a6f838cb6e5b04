using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace SwarmNet.Compose.Tests;

/// <summary>
/// The folder <c>/app</c> of the stack <c>shop</c> as one text: <c>compose.yaml</c>, then further files, each after a line <c>-- NAME</c>.
/// <c>override.yaml</c> and <c>app.dab</c> are loaded too when they are there.
/// </summary>
internal static class Folder
{
    private static readonly JsonSerializerOptions s_json = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static ComposeOptions Empty { get; } = new()
    {
        WorkingDirectory = "/app",
        Name = "shop",
        Environment = name => name switch { "SET" => "value", "EMPTY" => "", "HOME" => "/home/me", "DOLLAR" => "$SET", _ => null },
        OpenFile = _ => null,
    };

    public static ComposeProject Load(string text, ComposeOptions? options = null) => Load(Encoding.UTF8.GetBytes(text), options);

    public static ComposeProject Load(byte[] bytes, ComposeOptions? options = null)
    {
        var files = ("compose.yaml\n" + Encoding.Latin1.GetString(bytes)).Split("\n-- ").Select(file => file.Split('\n', 2)).Where(file => file.Length == 2)
            .DistinctBy(file => file[0]).ToDictionary(file => "/app/" + file[0], file => Encoding.Latin1.GetBytes(file[1]));
        string[] first = ["/app/compose.yaml", "/app/override.yaml", "/app/app.dab"];
        return ComposeProject.Load(
            [.. first.Where(files.ContainsKey).DefaultIfEmpty(first[0])],
            (options ?? Empty) with { OpenFile = path => files.TryGetValue(path, out var content) ? new MemoryStream(content) : null });
    }

    /// <summary>JSON without nulls.</summary>
    public static string Json(object? value) => JsonSerializer.Serialize(value, s_json);

    /// <summary>The same with single quotes, which need no escapes in tests.</summary>
    public static string Show(object? value) => Json(value).Replace('"', '\'');
}
