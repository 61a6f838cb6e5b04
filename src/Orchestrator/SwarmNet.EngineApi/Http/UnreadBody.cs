using System.Buffers;
using System.Buffers.Text;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;

namespace SwarmNet.EngineApi.Http;

/// <summary>The body of an attach request, in which dockerode repeats the query as JSON. It is not the container's input.</summary>
/// <remarks>
/// It is read from the transport, because Kestrel's reader of chunks would go on reading after the connection is taken over.
/// </remarks>
internal static class UnreadBody
{
    // The size of a chunk and its extensions.
    private const int MaxLineBytes = 256;

    // A client may announce a body that it never sends, and wait for the response.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1);

    /// <summary>Discards the body, or as much of it as arrives within a second. What follows stays in the reader.</summary>
    public static async Task SkipAsync(HttpContext http, PipeReader input)
    {
        var (hasChunks, left) = (http.Request.Headers.TransferEncoding.Count > 0, http.Request.ContentLength ?? 0);
        if (!hasChunks && left == 0)
        {
            return;
        }

        using var timeout = new CancellationTokenSource(s_timeout);
        try
        {
            while (hasChunks || left > 0)
            {
                var result = await input.ReadAsync(timeout.Token);
                var rest = Skip(result.Buffer, ref hasChunks, ref left);

                // Only the start of a line is worth waiting for. Bytes that count as examined would not wake the next reader.
                input.AdvanceTo(rest.Start, hasChunks ? rest.End : rest.Start);
                if (result.IsCompleted)
                {
                    return;
                }
            }
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            // What comes after the response is input.
        }
    }

    /// <summary>Returns what follows the part of the body that is in the buffer (RFC 9112, section 7.1).</summary>
    /// <param name="buffer">What has arrived.</param>
    /// <param name="hasChunks">Whether another chunk is expected.</param>
    /// <param name="left">The bytes that remain of the body, or of the current chunk with its line end.</param>
    private static ReadOnlySequence<byte> Skip(ReadOnlySequence<byte> buffer, ref bool hasChunks, ref long left)
    {
        while (true)
        {
            var skipped = Math.Min(left, buffer.Length);
            buffer = buffer.Slice(skipped);
            left -= skipped;
            if (left > 0 || !hasChunks || buffer.IsEmpty)
            {
                return buffer;
            }

            var line = buffer.Slice(0, Math.Min(buffer.Length, MaxLineBytes)).ToArray().AsSpan();
            var end = line.IndexOf("\r\n"u8);
            if (!Utf8Parser.TryParse(line, out uint size, out var digits, 'X')
                || line[digits..] is not ([] or [(byte)'\r' or (byte)';', ..])
                || (end < 0 && line.Length == MaxLineBytes))
            {
                // This is no chunk, so it is input.
                hasChunks = false;
                return buffer;
            }

            if (end < 0)
            {
                return buffer;
            }

            buffer = buffer.Slice(end + 2);
            (hasChunks, left) = (size > 0, size + 2L);
        }
    }
}
