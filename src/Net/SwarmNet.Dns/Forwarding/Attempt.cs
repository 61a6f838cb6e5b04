namespace SwarmNet.Dns;

/// <summary>A query that was sent.</summary>
internal sealed class Attempt(UpstreamSocket socket, int server, UpstreamQuery query, double sentAt)
{
    public UpstreamSocket Socket => socket;

    /// <summary>An index into the flight's servers.</summary>
    public int Server => server;

    public UpstreamQuery Query => query;

    public double SentAt => sentAt;

    /// <summary>Null once that is over.</summary>
    public Flight? Flight { get; set; }
}
