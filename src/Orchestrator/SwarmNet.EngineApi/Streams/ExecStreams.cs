using Microsoft.AspNetCore.Http;
using SwarmNet.EngineApi.Reach;
using SwarmNet.Portable;

namespace SwarmNet.EngineApi.Streams;

/// <summary>
/// Knows which execs' streams were cut on our side. Docker's clients take a closed connection for the end, and then only ask for the
/// exit code, so that request must fail. Each open stream has an empty file, which a daemon that dies leaves behind for the next one.
/// </summary>
internal sealed class ExecStreams : IDisposable
{
    /// <summary>How many broken streams are remembered. A client asks at once.</summary>
    public const int MaxBroken = 2 * Http.ConnectionLimit.MaxConnections;

    private const int MaxIdLength = 128;

    private readonly Lock _lock = new();
    private readonly HashSet<string> _open = [];
    private readonly HashSet<string> _broken = [];
    private readonly Queue<string> _oldestFirst = [];
    private readonly string _folder;

    /// <param name="folder">Where the files are. It need not survive a reboot, which no client takes for a stream's end.</param>
    /// <param name="cutting">Is cancelled before the server cuts its connections.</param>
    public ExecStreams(string folder, CancellationToken cutting)
    {
        (_folder, Cutting) = (folder, cutting);
        var left = Directory.Exists(folder) ? new DirectoryInfo(folder).GetFiles() : [];
        foreach (var file in left.OrderBy(file => file.LastWriteTimeUtc))
        {
            Remember(file.Name);
        }
    }

    public CancellationToken Cutting { get; }

    /// <summary>The exec of a request to <c>/exec/ID/VERB</c>; null for any other request.</summary>
    public static string? IdOf(HttpRequest request, string verb) =>
        ReachTable.Segments(request.Path.Value ?? "") is ["exec", { Length: <= MaxIdLength } id, var last] && last == verb
        && id.All(c => char.IsAsciiLetterOrDigit(c) || c == '-') ? id : null;

    /// <summary>Notes a stream that is about to begin. False if the exec has one already, or has lost one.</summary>
    public bool TryOpen(string id)
    {
        lock (_lock)
        {
            if (_broken.Contains(id) || !_open.Add(id))
            {
                return false;
            }
        }

        // An operator may need this very exec to make room, so it runs without the file.
        Attempt(() =>
        {
            Directory.CreateDirectory(_folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            File.OpenHandle(Path.Combine(_folder, id), FileMode.Create, FileAccess.Write).Dispose();
        });
        return true;
    }

    /// <summary>The stream has reached its end, or its client has left it.</summary>
    public void Close(string id)
    {
        Delete(id);
        lock (_lock)
        {
            _open.Remove(id);
        }
    }

    public void MarkBroken(string id)
    {
        lock (_lock)
        {
            _open.Remove(id);
            Remember(id);
        }
    }

    /// <exception cref="ApiException">The request asks for the outcome of an exec whose stream broke.</exception>
    public void RefuseIfBroken(HttpRequest request)
    {
        if (!HttpMethods.IsGet(request.Method) || IdOf(request, "json") is not { } id)
        {
            return;
        }

        lock (_lock)
        {
            if (_broken.Contains(id))
            {
                throw new ApiException(502, BrokenStreamException.Text) { Code = ErrorCode.StreamBroken };
            }
        }
    }

    /// <summary>Removes the folder unless it has a broken stream for the next daemon.</summary>
    public void Dispose() => Attempt(() => Directory.Delete(_folder));

    private static void Attempt(Action change)
    {
        try
        {
            change();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // This daemon still knows the stream's state. Only its successor depends on the file.
        }
    }

    private void Remember(string id)
    {
        _broken.Add(id);
        _oldestFirst.Enqueue(id);
        if (_oldestFirst.Count > MaxBroken)
        {
            var oldest = _oldestFirst.Dequeue();
            _broken.Remove(oldest);
            Delete(oldest);
        }
    }

    private void Delete(string id) => Attempt(() => File.Delete(Path.Combine(_folder, id)));
}
