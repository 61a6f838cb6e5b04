using SwarmNet.Dns;

namespace SwarmNet.Engine.Names;

/// <summary>
/// Ends a container's search for one of our names. After an empty answer for <c>web</c>, glibc asks for <c>web.example.com</c>, which a
/// wildcard outside would answer. That name may also be a real host's, so only a question that follows at once counts. Not thread-safe.
/// </summary>
internal sealed class SearchGuard
{
    private const int WindowMs = 1000;

    // By hash. An entry is needed for about a millisecond, so a collision hardly ever costs one.
    private readonly (int Key, long Until)[] _emptyAnswers = new (int, long)[64];

    /// <summary>The container's search domains, as labels.</summary>
    public byte[][] Domains { get; set; } = [];

    public void NoteEmptyAnswer(DnsExchange exchange, long nowMs)
    {
        var key = KeyOf(exchange.Name[..^1], exchange.Type);
        _emptyAnswers[key % _emptyAnswers.Length] = (key, nowMs + WindowMs);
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
        return hash.ToHashCode() & int.MaxValue;
    }

    private bool WasEmpty(int key, long nowMs) =>
        _emptyAnswers[key % _emptyAnswers.Length] is var one && one.Key == key && nowMs < one.Until;
}
