namespace SwarmNet.Cluster.Tests.Extensions.Policy;

/// <summary>The manual's rules for one network and TCP. It shares no code with the product.</summary>
internal sealed class PolicyModel
{
    /// <summary>By service and label. A list has <c>PEER</c> and <c>PORT=PEER</c>.</summary>
    public Dictionary<(string Service, string Label), string> Labels { get; init; } = [];

    public string Isolation { get; set; } = "";

    /// <summary>The network's list, with whole names.</summary>
    public string NetworkClients { get; set; } = "";

    /// <summary>A service's name begins with its stack's, such as <c>x_a</c>.</summary>
    public static string StackOf(string service) => service.Split('_')[0];

    public bool Accepts(string client, string server, int port)
    {
        string[] names = ["*", client, $"stack:{StackOf(client)}", StackOf(client) == StackOf(server) ? client.Split('_')[1] : client];
        var isOpen = Isolation == "audit" || (Isolation == "" && NetworkClients == "");
        return client == server || Names(NetworkClients, port, names) || Allows(server, "accept-from", port, names, otherwise: isOpen);
    }

    public bool Leaves(string client, int port, params string[] prefixes) => Allows(client, "egress-to", port, prefixes, otherwise: true);

    private static bool Names(string list, int port, string[] peers) =>
        list.Split(',').Any(entry => peers.Any(peer => entry == peer || entry == $"{port}={peer}"));

    private bool Allows(string owner, string label, int port, string[] peers, bool otherwise) =>
        Labels.GetValueOrDefault((owner, "policy-mode")) == "audit"
        || (Labels.GetValueOrDefault((owner, label)) is { Length: > 0 } list ? Names(list, port, peers) : otherwise);
}
