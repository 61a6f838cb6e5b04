using System.Buffers;
using System.Text;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;

namespace SwarmNet.EngineApi.Logs;

/// <summary>Writes log lines as an answer's body: framed, or raw where the container has a terminal.</summary>
internal sealed class LogStreamWriter(Stream body, LogQuery query, bool isFramed)
{
    private const int BatchBytes = 32 << 10;

    private readonly ArrayBufferWriter<byte> buffer = new(4096);

    /// <summary>The media type of the answer; old clients were never told one.</summary>
    public static string? ContentType(ApiVersion version, bool isFramed) => (isFramed, version >= new ApiVersion(1, 42)) switch
    {
        (true, true) => "application/vnd.docker.multiplexed-stream",
        (false, true) => "application/vnd.docker.raw-stream",
        _ => null,
    };

    /// <summary>
    /// Sends all lines, each by <paramref name="write"/>, which calls <see cref="Write"/>. Those that are at hand go out together; none waits for a later one. A failure of
    /// the source is told in the body, as the status has gone out. A raw body has no error frame, so the failure is then also thrown.
    /// </summary>
    public async Task CopyAsync<T>(IAsyncEnumerable<T> source, Action<T> write, CancellationToken cancellationToken)
    {
        try
        {
            await using var lines = source.GetAsyncEnumerator(cancellationToken);
            while (await NextAsync(lines.MoveNextAsync(), cancellationToken))
            {
                write(lines.Current);
            }
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            WriteFrame(LogFrame.SystemError, $"Error grabbing logs: {error.Message}\n", []);
            if (!isFramed)
            {
                await FlushAsync(cancellationToken);
                throw;
            }
        }

        await FlushAsync(cancellationToken);
    }

    /// <summary>Adds one line.</summary>
    /// <param name="stream">1 output, 2 error.</param>
    /// <param name="time">When the program wrote it.</param>
    /// <param name="details">From <see cref="DetailsOf"/>.</param>
    /// <param name="line">The bytes, with the line feed that the program wrote.</param>
    public void Write(byte stream, Timestamp? time, string details, ReadOnlySpan<byte> line) =>
        WriteFrame(stream, query.Timestamps ? $"{GoTime.FormatFixed(time)} {details}" : details, line);

    /// <summary>What stands before each line with these attributes; empty unless the query asks for details.</summary>
    public string DetailsOf(IEnumerable<KeyValuePair<string, string>> attributes) => !query.Details ? ""
        : string.Join(',', attributes.OrderBy(entry => entry.Key, StringComparer.Ordinal)
            .Select(entry => $"{Uri.EscapeDataString(entry.Key)}={Uri.EscapeDataString(entry.Value)}")) + " ";

    private async ValueTask<bool> NextAsync(ValueTask<bool> next, CancellationToken cancellationToken)
    {
        if (next.IsCompleted && buffer.WrittenCount < BatchBytes)
        {
            return await next;
        }

        // Both to their end: a source cannot be disposed of while it is asked.
        var hasNext = next.AsTask();
        await Task.WhenAll(hasNext, FlushAsync(cancellationToken));
        return await hasNext;
    }

    private void WriteFrame(byte stream, string prefix, ReadOnlySpan<byte> line)
    {
        if (isFramed)
        {
            LogFrame.WriteHeader(buffer.GetSpan(LogFrame.HeaderBytes), stream, Encoding.UTF8.GetByteCount(prefix) + line.Length);
            buffer.Advance(LogFrame.HeaderBytes);
        }

        Encoding.UTF8.GetBytes(prefix, buffer);
        buffer.Write(line);
    }

    private async Task FlushAsync(CancellationToken cancellationToken)
    {
        await body.WriteAsync(buffer.WrittenMemory, cancellationToken);
        buffer.ResetWrittenCount();
        await body.FlushAsync(cancellationToken);
    }
}
