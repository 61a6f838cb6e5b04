using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace SwarmNet.Engine.Containers;

/// <summary>A line of Docker's json-file format (moby <c>daemon/logger/jsonfilelog</c>): <c>{"log":"text\n","stream":"stdout","time":"2006-01-02T15:04:05.000000000Z"}</c>.</summary>
internal static class JsonLogLine
{
    // \u0000
    private const int MaxEscapedBytes = 6;

    /// <summary>What follows the text in all lines of one stream and time. Earlier releases expect the time in third place.</summary>
    public static byte[] Suffix(string stream, DateTimeOffset time, string attributes = "") => Encoding.UTF8.GetBytes(
        string.Create(
            CultureInfo.InvariantCulture, $"\",\"stream\":\"{stream}\",\"time\":\"{time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.fffffff}00Z\"")
        + (attributes.Length > 0 ? ",\"attrs\":" + attributes : "") + "}\n");

    /// <summary>Allocates nothing. What is no UTF-8 becomes U+FFFD, as with Docker.</summary>
    public static void Write(IBufferWriter<byte> output, ReadOnlySpan<byte> text, ReadOnlySpan<byte> suffix)
    {
        output.Write("{\"log\":\""u8);
        JavaScriptEncoder.UnsafeRelaxedJsonEscaping.EncodeUtf8(text, output.GetSpan(MaxEscapedBytes * text.Length), out _, out var written);
        output.Advance(written);
        output.Write(suffix);
    }

    /// <summary>False for a damaged line.</summary>
    public static bool TryParse(ReadOnlySpan<byte> line, out ContainerLogEntry entry)
    {
        entry = default;
        var json = new Utf8JsonReader(line);
        try
        {
            if (!json.Read() || !TryReadString(ref json, "log"u8))
            {
                return false;
            }

            var text = new byte[json.ValueSpan.Length];
            var length = json.CopyString(text);
            var isError = TryReadString(ref json, "stream"u8) && json.ValueTextEquals("stderr"u8);
            if (!TryReadString(ref json, "time"u8) || !json.TryGetDateTimeOffset(out var time))
            {
                return false;
            }

            entry = new ContainerLogEntry(isError, time, text.AsMemory(0, length));
            return true;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    private static bool TryReadString(ref Utf8JsonReader json, ReadOnlySpan<byte> name) =>
        json.Read() && json.TokenType == JsonTokenType.PropertyName && json.ValueTextEquals(name) && json.Read() && json.TokenType == JsonTokenType.String;
}
