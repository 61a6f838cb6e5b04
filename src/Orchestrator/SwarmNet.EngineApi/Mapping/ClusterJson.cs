using System.Text.Json;
using SwarmNet.EngineApi.Json;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>The swarm itself as <c>GET /swarm</c> and <c>GET /info</c> show it. Keys of the authority never leave the manager.</summary>
internal static class ClusterJson
{
    /// <summary>Writes the members of the cluster object into the open JSON object.</summary>
    /// <param name="json">The writer.</param>
    /// <param name="cluster">The object of the store.</param>
    /// <param name="tls">What the nodes trust now.</param>
    /// <param name="withTokens">Join tokens are shown by <c>GET /swarm</c> and not by <c>GET /info</c>.</param>
    public static void WriteMembers(Utf8JsonWriter json, Cluster cluster, NodeTLSInfo tls, bool withTokens)
    {
        json.WriteString("ID", cluster.Id);
        CommonJson.Meta.WriteMembers(json, cluster.Meta);
        ClusterSpecJson.Table.Write(json, "Spec", cluster.Spec ?? new());
        CommonJson.Tls.Write(json, "TLSInfo", tls);
        json.WriteBoolean("RootRotationInProgress", cluster.RootCa?.RootRotation is not null);
        if (cluster.DefaultAddressPool.Count > 0)
        {
            json.StringList("DefaultAddrPool", cluster.DefaultAddressPool);
        }
        else
        {
            json.WriteNull("DefaultAddrPool");
        }

        json.WriteNumber("SubnetSize", cluster.SubnetSize == 0 ? 24 : cluster.SubnetSize);
        json.WriteNumber("DataPathPort", cluster.VxlanUdpPort == 0 ? 4789 : cluster.VxlanUdpPort);
        if (withTokens)
        {
            json.WriteStartObject("JoinTokens");
            json.WriteString("Worker", cluster.RootCa?.JoinTokens?.Worker ?? "");
            json.WriteString("Manager", cluster.RootCa?.JoinTokens?.Manager ?? "");
            json.WriteEndObject();
        }
    }

    /// <summary>The cluster object of a manager that cannot read it now: Go's zero value of it, as Docker shows it.</summary>
    public static void WriteUnknown(Utf8JsonWriter json, string name)
    {
        json.WritePropertyName(name);
        JsonElement.Parse($$"""
            {"ID": "", "Version": {}, "CreatedAt": "{{GoTime.Zero}}", "UpdatedAt": "{{GoTime.Zero}}",
             "Spec": {"Labels": null, "Orchestration": {}, "Raft": {"ElectionTick": 0, "HeartbeatTick": 0}, "Dispatcher": {},
              "CAConfig": {}, "TaskDefaults": {}, "EncryptionConfig": {"AutoLockManagers": false} },
             "TLSInfo": {}, "RootRotationInProgress": false, "DefaultAddrPool": null, "SubnetSize": 0, "DataPathPort": 0}
            """).WriteTo(json);
    }
}
