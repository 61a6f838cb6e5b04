namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>A line of <c>probe ask</c>.</summary>
/// <param name="Request">Such as <c>tcp/web/7000/64</c>.</param>
/// <param name="Server">The hostname of the server that answered; null if the request failed.</param>
/// <param name="Client">The client's address as the server saw it, or why the request failed.</param>
internal sealed record ProbeReply(string Request, string? Server, string Client)
{
    public static ProbeReply Parse(string line)
    {
        var words = line.Split(' ', 3);
        return new ProbeReply(words[0], words[1] == "failed:" ? null : words[1], words[2]);
    }

    public override string ToString() => $"{Request}: {Server ?? "failed"} {Client}";
}
