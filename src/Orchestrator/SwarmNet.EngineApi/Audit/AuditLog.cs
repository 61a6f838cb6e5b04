using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace SwarmNet.EngineApi.Audit;

/// <summary>What this node's clients did. Four files, so that neither strangers nor readers can push out the record of a change.</summary>
internal sealed partial class AuditLog(string folder, TimeProvider time, ILogger logger)
{
    // As nginx has it: the client went away, or was cut off, before any answer.
    private const int NoAnswer = StatusCodes.Status499ClientClosedRequest;

    private readonly AuditFile _actions = new(Path.Combine(folder, "actions.jsonl"), 16 << 20);
    private readonly AuditFile _logs = new(Path.Combine(folder, "logs.jsonl"), 2 << 20);
    private readonly (AuditFile File, RefusalLimit Limit) _refusals = (new(Path.Combine(folder, "refusals.jsonl"), 2 << 20), new(time));
    private readonly (AuditFile File, RefusalLimit Limit) _strangers = (new(Path.Combine(folder, "strangers.jsonl"), 2 << 20), new(time));
    private long _lost;
    private bool _isFailing;

    /// <summary>Lines that could not be written since the daemon started.</summary>
    public long Lost => Interlocked.Read(ref _lost);

    /// <summary>Writes the entry before the request is served, and again with its outcome.</summary>
    public async Task WriteAroundAsync(AuditEntry entry, HttpContext http, RequestDelegate serve)
    {
        var file = entry.IsOfLogs ? _logs : _actions;
        Write(file, entry);
        try
        {
            await serve(http);
        }
        finally
        {
            entry.Status = http.Features.Get<RawStatus>()?.Code ?? (http.RequestAborted.IsCancellationRequested && !http.Response.HasStarted ? NoAnswer : http.Response.StatusCode);
            Write(file, entry);
        }
    }

    public void WriteRefusal(AuditEntry entry)
    {
        var (file, limit) = entry.Caller is null ? _strangers : _refusals;
        if (limit.Take(entry.Caller?.Name ?? entry.Origin) is { } omitted)
        {
            entry.Omitted = omitted;
            Write(file, entry);
        }
    }

    /// <summary>The last line of each entry; of each file the last <paramref name="count"/> that are wanted.</summary>
    public IEnumerable<AuditRecord> Read(Func<AuditRecord, bool> isWanted, int count) =>
        new[] { _actions, _logs, _refusals.File, _strangers.File }
            .SelectMany(file => file.ReadBackwards().DistinctBy(entry => entry.ID).Where(isWanted).Take(count));

    private void Write(AuditFile file, AuditEntry entry)
    {
        try
        {
            file.Append(entry.ToLine(time.GetUtcNow()).Span);
            Volatile.Write(ref _isFailing, false);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The API is what makes room on a full disk.
            Interlocked.Increment(ref _lost);
            if (!Interlocked.Exchange(ref _isFailing, true))
            {
                LogLost(logger, error.Message);
            }
        }
    }

    [LoggerMessage(7200, LogLevel.Warning, "The audit log cannot be written, and requests are served without it: {Reason}")]
    private static partial void LogLost(ILogger logger, string reason);
}
