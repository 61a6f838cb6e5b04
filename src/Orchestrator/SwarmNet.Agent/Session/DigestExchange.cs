namespace SwarmNet.Agent.Session;

/// <summary>Lets a question for networks' digests travel with the next heartbeat, which never waits for who asks. Each question and answer is taken once. Thread-safe.</summary>
public sealed class DigestExchange
{
    private IReadOnlyList<string>? _question;
    private IReadOnlyDictionary<string, ulong>? _answer;

    internal void Ask(IReadOnlyList<string> networkIds) => Volatile.Write(ref _question, networkIds);

    internal IReadOnlyList<string>? TakeQuestion() => Interlocked.Exchange(ref _question, null);

    internal void Answer(IReadOnlyDictionary<string, ulong> digests) => Volatile.Write(ref _answer, digests);

    internal IReadOnlyDictionary<string, ulong>? TakeAnswer() => Interlocked.Exchange(ref _answer, null);
}
