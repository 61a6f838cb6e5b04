using System.Text.Json;
using SwarmNet.EngineApi.Json;
using SwarmNet.Manager.NewNodes;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>A node as <c>GET /nodes</c> shows it, and its specification back.</summary>
internal static class NodeJson
{
    private static readonly JsonTable<NodeSpec> s_spec = new()
    {
        { CommonJson.Annotations, s => s.Annotations, (s, v) => s.Annotations = v },
        { "Role", Words.Roles, s => s.DesiredRole, (s, v) => s.DesiredRole = v },
        { "Availability", Words.Availabilities, s => s.Availability, (s, v) => s.Availability = v },
    };

    private static readonly JsonTable<EngineDescription> s_engine = new()
    {
        { "EngineVersion", e => e.EngineVersion },
        { "Labels", e => e.Labels },
        { "Plugins", new() { { "Type", p => p.Type }, { "Name", p => p.Name } }, e => e.Plugins },
    };

    private static readonly JsonTable<NodeDescription> s_description = new()
    {
        { "Hostname", d => d.Hostname },
        { "Platform!", CommonJson.Platform, d => d.Platform },
        { "Resources!", CommonJson.Resources, d => d.Resources },
        { "Engine!", s_engine, d => d.Engine },
        { "TLSInfo!", CommonJson.Tls, d => d.TlsInfo },
    };

    private static readonly JsonTable<ManagerStatus> s_manager = new()
    {
        { "Leader", m => m.Leader },
        { "Reachability", Words.Reachabilities, m => m.Reachability },
        { "Addr", m => m.Addr },
    };

    private static readonly JsonTable<Node> s_version = new()
    {
        { "Version", FeatureLevel.VersionOf },
        { "FeatureLevel!", FeatureLevel.Of },
        { "OwnEngine", n => n.Description?.HasOwnEngine == true },
        { "Conditions", n => string.Join(',', NodeConditions.Of(n)) },
    };

    private static readonly JsonTable<Node> s_node = new()
    {
        { "ID!", n => n.Id },
        { CommonJson.Meta, n => n.Meta },
        { "Spec!", s_spec, n => n.Spec },
        { "Description!", s_description, n => n.Description },
        { "Status!", new() { { "State", s => Words.Of(s.State) }, { "Message", s => s.Message }, { "Addr", s => s.Addr } }, n => n.Status },
    };

    /// <param name="json">Gets the object.</param>
    /// <param name="node">The node.</param>
    /// <param name="fields">What features add to its section <c>SwarmNet</c>.</param>
    public static void Write(Utf8JsonWriter json, Node node, Func<ApiTopic, IEnumerable<(string Name, string Text)>>? fields = null)
    {
        json.WriteStartObject();
        s_node.WriteMembers(json, node);
        if (FeatureLevel.VersionOf(node).Length > 0)
        {
            json.WriteStartObject("SwarmNet");
            s_version.WriteMembers(json, node);
            foreach (var (name, text) in fields?.Invoke(new ApiTopic.NodeSection(node)) ?? [])
            {
                json.StringIfAny(name, text);
            }

            json.WriteEndObject();
        }

        s_manager.Write(json, "ManagerStatus", node.ManagerStatus);
        json.WriteEndObject();
    }

    /// <summary>Membership is not a client's to change and stays accepted.</summary>
    public static NodeSpec ReadSpec(GoObject body) => s_spec.Read(body, new() { Membership = NodeMembership.Accepted });
}
