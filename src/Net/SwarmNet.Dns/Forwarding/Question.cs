namespace SwarmNet.Dns;

/// <summary>All of a query that its answer depends on: equal ones share a flight and a place in the cache.</summary>
internal sealed class Question(DnsExchange exchange)
{
    private readonly byte[] _name = exchange.Name.ToArray();
    private readonly Kind _kind = Kind.Of(exchange);

    /// <summary>Its alternate lookup takes a <see cref="DnsExchange"/> and allocates nothing.</summary>
    public static IEqualityComparer<Question> Comparer { get; } = new ExchangeComparer();

    /// <summary>As it is passed on. AD is always asked for (RFC 6840 §5.7), and hidden from the clients that did not.</summary>
    public ParsedQuery Query => new()
    {
        Header = new(0, _kind.Flags | DnsFlags.AuthenticData),
        Name = _name,
        Type = _kind.Type,
        Class = _kind.Class,
        IsDnssecOk = _kind.IsDnssecOk,
    };

    private readonly record struct Kind(DnsType Type, DnsClass Class, DnsFlags Flags, bool IsDnssecOk)
    {
        public static Kind Of(DnsExchange exchange) =>
            new(exchange.Type, exchange.Class, exchange.QueryFlags & (DnsFlags.RecursionDesired | DnsFlags.CheckingDisabled), exchange.IsDnssecOk);

        public int Hash(ReadOnlySpan<byte> name)
        {
            var hash = default(HashCode);
            hash.Add(((int)Type << 16) | (int)Class);
            hash.AddBytes(name);
            return hash.ToHashCode();
        }
    }

    private sealed class ExchangeComparer : IEqualityComparer<Question>, IAlternateEqualityComparer<DnsExchange, Question>
    {
        public bool Equals(Question? x, Question? y) => x!._kind == y!._kind && x._name.AsSpan().SequenceEqual(y._name);

        public int GetHashCode(Question obj) => obj._kind.Hash(obj._name);

        public bool Equals(DnsExchange alternate, Question other) => Kind.Of(alternate) == other._kind && alternate.Name.SequenceEqual(other._name);

        public int GetHashCode(DnsExchange alternate) => Kind.Of(alternate).Hash(alternate.Name);

        public Question Create(DnsExchange alternate) => new(alternate);
    }
}
