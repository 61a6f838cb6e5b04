using SwarmNet.Dns;

namespace SwarmNet.Engine.Names;

/// <summary>
/// Ends a container's search for one of our names. After an empty answer for <c>web</c>, glibc asks for <c>web.example.com</c>, which a
/// wildcard outside would answer. That name may also be a real host's, so only a question that follows at once counts. Not thread-safe.
/// </summary>
internal sealed class SearchGuard
{
    private const int WindowMs = 1000;
    private const int MaxNames = 4096;

    // The hashes of questions, and until when each counts.
    private readonly Dictionary<int, long> _emptyAnswers = [];
    private long _nextSweep;

    /// <summary>The container's search domains, as labels.</summary>
    public byte[][] Domains { get; set; } = [];

    public void NoteEmptyAnswer(DnsExchange exchange, long nowMs)
    {
        RemoveExpired(nowMs);
        if (Domains.Length > 0 && _emptyAnswers.Count < MaxNames)
        {
            _emptyAnswers[KeyOf(exchange.Name[..^1], exchange.Type)] = nowMs + WindowMs;
        }
    }

    public bool ContinuesSearch(DnsExchange exchange, long nowMs)
    {
        var name = exchange.Name[..^1];
        foreach (var domain in Domains)
        {
            if (domain.Length > 0 && name.EndsWith(domain) && WasEmpty(KeyOf(name[..^domain.Length], exchange.Type), nowMs))
            {
                return true;
            }
        }

        return false;
    }

    private static int KeyOf(ReadOnlySpan<byte> name, DnsType type)
    {
        var hash = default(HashCode);
        hash.AddBytes(name);
        hash.Add((int)type);
        return hash.ToHashCode();
    }

    private bool WasEmpty(int key, long nowMs) => nowMs < _emptyAnswers.GetValueOrDefault(key);

    private void RemoveExpired(long nowMs)
    {
        if (nowMs < _nextSweep)
        {
            return;
        }

        _nextSweep = nowMs + WindowMs;
        foreach (var (key, until) in _emptyAnswers)
        {
            if (until <= nowMs)
            {
                _emptyAnswers.Remove(key);
            }
        }
    }
}
