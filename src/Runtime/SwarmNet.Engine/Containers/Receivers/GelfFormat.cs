using System.Buffers.Binary;
using System.IO.Compression;
using System.Text;
using System.Text.Json;

namespace SwarmNet.Engine.Containers.Receivers;

/// <summary>Graylog's format (GELF 1.1) with Docker's fields: compressed and in chunks on UDP, ended by a zero on TCP.</summary>
/// <param name="source">Who writes.</param>
/// <param name="compression">gzip, zlib or none.</param>
internal sealed class GelfFormat(LogSource source, string compression) : ILogFormat
{
    private const int ChunkBytes = 1420;
    private const int ChunkHeaderBytes = 12;

    public IEnumerable<ReadOnlyMemory<byte>> Encode(ContainerLogEntry entry, bool isStream)
    {
        var json = Json(entry);
        return isStream ? [(byte[])[.. json, 0]] : Split(Compress(json));
    }

    private byte[] Compress(byte[] json)
    {
        if (compression == "none")
        {
            return json;
        }

        using var output = new MemoryStream();
        using (var compressing = compression == "zlib" ? new ZLibStream(output, CompressionLevel.Fastest, leaveOpen: true) : (Stream)new GZipStream(output, CompressionLevel.Fastest, leaveOpen: true))
        {
            compressing.Write(json);
        }

        return output.ToArray();
    }

    /// <summary>| 0x1e 0x0f | id of the message, 8 bytes | number of the chunk u8 | chunks u8 | part |</summary>
    private static IEnumerable<ReadOnlyMemory<byte>> Split(byte[] message)
    {
        if (message.Length <= ChunkBytes)
        {
            return [message];
        }

        var parts = message.Chunk(ChunkBytes - ChunkHeaderBytes).ToList();
        var id = BitConverter.GetBytes(Random.Shared.NextInt64());
        return parts.Select((part, i) => (ReadOnlyMemory<byte>)(byte[])[0x1e, 0x0f, .. id, (byte)i, (byte)parts.Count, .. part]);
    }

    private byte[] Json(ContainerLogEntry entry)
    {
        using var output = new MemoryStream();
        using var json = new Utf8JsonWriter(output);
        json.WriteStartObject();
        json.WriteString("version", "1.1");
        json.WriteString("host", source.Host);
        json.WriteString("short_message", Encoding.UTF8.GetString(Severity.TextOf(entry).Span));
        json.WriteNumber("timestamp", Math.Round((decimal)(entry.Time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerSecond, 3));
        json.WriteNumber("level", Severity.Of(entry));
        json.WriteString("_command", source.Command);
        json.WriteString("_container_id", source.Id);
        json.WriteString("_container_name", source.Name);
        json.WriteString("_created", source.Created);
        json.WriteString("_image_id", source.ImageId);
        json.WriteString("_image_name", source.ImageName);
        json.WriteString("_tag", source.Tag);
        foreach (var (name, value) in source.Attributes.Where(attribute => attribute.Key != "id"))
        {
            json.WriteString("_" + name, value);
        }

        json.WriteEndObject();
        json.Flush();
        return output.ToArray();
    }
}
