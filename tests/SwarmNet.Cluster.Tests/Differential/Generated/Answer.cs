using System.Text;
using System.Text.Json;

namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>An engine's response.</summary>
internal sealed record Answer(int Status, byte[] Bytes)
{
    /// <summary>The engine closed the connection, as Docker does when a handler panics.</summary>
    public static Answer None { get; } = new(int.MaxValue, []);

    public bool IsOk => Status < 400;

    public string Text => Encoding.UTF8.GetString(Bytes);

    public JsonElement Json => JsonElement.Parse(Bytes);

    /// <summary>The status as it is compared.</summary>
    public string Outcome => IsOk ? $"{Status}" : this == None ? "no response" : $"{Difference.Refused} {Status} {Text.Trim()}";

    /// <summary>The output of a process, without the headers of a multiplexed stream.</summary>
    public string Output
    {
        get
        {
            var (text, rest) = ("", Bytes.AsMemory());
            while (rest.Span is [1 or 2, 0, 0, 0, 0, 0, var high, var low, ..])
            {
                text += Encoding.UTF8.GetString(rest.Span.Slice(8, (high << 8) | low));
                rest = rest[(8 + ((high << 8) | low))..];
            }

            return text + Encoding.UTF8.GetString(rest.Span);
        }
    }

    /// <summary>The items of the list that is the body, or the named field of it. Go writes an empty list as null.</summary>
    public IEnumerable<JsonElement> Items(string? field = null) =>
        (field is null ? Json : Json.TryGetProperty(field, out var value) ? value : default) is { ValueKind: JsonValueKind.Array } list
            ? list.EnumerateArray() : [];
}
