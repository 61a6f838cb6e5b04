using Google.Protobuf.WellKnownTypes;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.History;

/// <summary>Keeps a node's last outages, in the clone that is written for its change of state anyway.</summary>
internal static class NodeOutages
{
    public const int Kept = 8;

    public static void Begin(Node node, NodeOutage outage)
    {
        node.Outages.Add(outage);
        while (node.Outages.Count > Kept)
        {
            node.Outages.RemoveAt(0);
        }
    }

    public static void End(Node node, Timestamp now)
    {
        if (node.Outages is [.., var last])
        {
            last.UpAt ??= now;
        }
    }
}
