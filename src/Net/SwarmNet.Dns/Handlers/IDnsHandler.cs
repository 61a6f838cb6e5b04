namespace SwarmNet.Dns;

/// <summary>Question in, answer out. Handlers follow one another in a <see cref="DnsHandler.Chain"/>, or wrap another one.</summary>
public interface IDnsHandler
{
    /// <summary>
    /// Writes the answer into the exchange and says true, or leaves it untouched and says false: what nobody answers is REFUSED. An exception becomes SERVFAIL.
    /// Called from several threads at once, among them those that receive: await, never block.
    /// </summary>
    /// <param name="exchange">The handler's until its task is complete; then it is used for another question.</param>
    /// <param name="cancellationToken">Nobody waits for the answer any more.</param>
    ValueTask<bool> HandleAsync(DnsExchange exchange, CancellationToken cancellationToken);
}
