using System.Buffers;
using System.IO.Pipelines;

namespace SwarmNet.EngineApi;

/// <summary>The one type of a stream's events.</summary>
internal interface IStreamEvent
{
    /// <summary>The work has succeeded. A connection that closes before this event proves nothing.</summary>
    bool IsEnd { get; }

    /// <summary>Why the work has failed, which also ends the stream.</summary>
    ApiException? Failure => null;
}

/// <summary>Reads an answer that is a stream of events: one line of JSON each, or server-sent events.</summary>
/// <param name="body">The answer's body, which is disposed with this.</param>
/// <param name="json">Knows the events' type.</param>
/// <param name="maxBytes">The limit of one event.</param>
/// <param name="translate">Gives the exception for an event's failure.</param>
internal sealed class Events<T>(Stream body, WireJson json, int maxBytes, Func<ApiException, Exception> translate) : IDisposable
    where T : class, IStreamEvent
{
    private readonly PipeReader _lines = PipeReader.Create(body);

    /// <summary>Waits for the next event, and throws its failure.</summary>
    /// <exception cref="IOException">The stream has broken off.</exception>
    /// <exception cref="System.Text.Json.JsonException">The event is not of that type.</exception>
    public async Task<T> NextAsync(CancellationToken cancellationToken)
    {
        byte[] line;
        do
        {
            line = await ReadLineAsync(cancellationToken);
        }
        while (line.Length == 0);

        var next = json.Read<T>(line.AsSpan(line.AsSpan().StartsWith("data:"u8) ? "data:".Length : 0));
        return next.Failure is { } failure ? throw translate(failure) : next;
    }

    /// <summary>Reports each event before the end, and returns the end. It throws as <see cref="NextAsync"/> does.</summary>
    public async Task<T> FollowAsync(Action<T> report, CancellationToken cancellationToken)
    {
        T next;
        while (!(next = await NextAsync(cancellationToken)).IsEnd)
        {
            report(next);
        }

        return next;
    }

    /// <inheritdoc cref="FollowAsync"/>
    public T Follow(Action<T> report) => FollowAsync(report, CancellationToken.None).GetAwaiter().GetResult();

    public void Dispose() => body.Dispose();

    private async Task<byte[]> ReadLineAsync(CancellationToken cancellationToken)
    {
        for (long searched = 0; ;)
        {
            var read = await _lines.ReadAsync(cancellationToken);
            if (read.Buffer.Slice(searched).PositionOf((byte)'\n') is { } end)
            {
                var line = read.Buffer.Slice(0, end).ToArray();
                _lines.AdvanceTo(read.Buffer.GetPosition(1, end));
                return line;
            }

            searched = read.Buffer.Length;
            _lines.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            if (read.IsCompleted || searched > maxBytes)
            {
                throw new EndOfStreamException("the transfer broke off");
            }
        }
    }
}
