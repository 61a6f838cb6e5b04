namespace SwarmNet.Cluster.Tests.Extensions.Policy;

/// <summary>The manual's rules for one network and TCP. It shares no code with the product.</summary>
internal sealed class PolicyModel
{
    /// <summary>By service and label. A list has <c>PEER</c> and <c>PORT=PEER</c>.</summary>
    public Dictionary<(string Service, string Label), string> Labels { get; } = [];

    public string Isolation { get; set; } = "";

    /// <summary>A service's name begins with its stack's, such as <c>x_a</c>.</summary>
    public static string StackOf(string service) => service.Split('_')[0];

    public bool Accepts(string client, string server, int port)
    {
        string[] names = ["*", client, $"stack:{StackOf(client)}", StackOf(client) == StackOf(server) ? client.Split('_')[1] : client];
        return client == server || Allows(server, "accept-from", port, names, otherwise: Isolation != "deny");
    }

    public bool Leaves(string client, int port, params string[] prefixes) => Allows(client, "egress-to", port, prefixes, otherwise: true);

    private bool Allows(string owner, string label, int port, string[] peers, bool otherwise) =>
        Labels.GetValueOrDefault((owner, "policy-mode")) == "audit"
        || (Labels.GetValueOrDefault((owner, label)) is { Length: > 0 } list
            ? list.Split(',').Any(entry => peers.Any(peer => entry == peer || entry == $"{port}={peer}"))
            : otherwise);
}
