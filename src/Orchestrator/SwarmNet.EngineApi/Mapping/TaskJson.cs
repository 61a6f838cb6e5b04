using System.Text.Json;
using SwarmNet.EngineApi.Json;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>A task as <c>GET /tasks</c> shows it, with its networks in the form of moby's <c>swarm.Network</c>.</summary>
internal static class TaskJson
{
    private static readonly JsonTable<IPAMOptions> s_ipam = new()
    {
        { "Driver!", CommonJson.Driver, i => i.Driver },
        { "Configs", new() { { "Subnet", c => c.Subnet }, { "Range", c => c.Range }, { "Gateway", c => c.Gateway } }, i => i.Configs },
    };

    private static readonly JsonTable<NetworkSpec> s_networkSpec = new()
    {
        { CommonJson.Annotations, n => n.Annotations },
        { "DriverConfiguration", CommonJson.Driver, n => n.DriverConfig },
        { "IPv6Enabled", n => n.Ipv6Enabled },
        { "Internal", n => n.Internal },
        { "Attachable", n => n.Attachable },
        { "Ingress", n => n.Ingress },
        { "IPAMOptions", s_ipam, n => n.Ipam },
        { "Scope", _ => "swarm" },
    };

    private static readonly JsonTable<Network> s_network = new()
    {
        { "ID!", n => n.Id },
        { CommonJson.Meta, n => n.Meta },
        { "Spec!", s_networkSpec, n => n.Spec },
        { "DriverState!", CommonJson.Driver, n => n.DriverState },
        { "IPAMOptions", s_ipam, n => n.Ipam },
    };

    private static readonly JsonTable<ContainerStatus> s_container = new()
    {
        { "ContainerID!", c => c.ContainerId },
        { "PID!", c => c.Pid },
        { "ExitCode!", c => c.ExitCode },
    };

    private static readonly JsonTable<TaskStatus> s_status = new()
    {
        { "Timestamp!", s => s.Timestamp },
        { "State", Words.TaskStates, s => s.State },
        { "Message", s => s.Message },
        { "Err", s => s.Err },
        { "ContainerStatus", s_container, s => s.Container },
        { "PortStatus!", new() { { "Ports", ServiceSpecJson.Port, p => p.Ports } }, s => s.PortStatus },
    };

    private static readonly JsonTable<SwarmTask> s_task = new()
    {
        { "ID!", t => t.Id },
        { CommonJson.Meta, t => t.Meta },
        { CommonJson.Annotations, t => t.Annotations },
        { "Spec!", TaskSpecJson.Table, t => t.Spec },
        { "ServiceID", t => t.ServiceId },
        { "Slot", t => t.Slot },
        { "NodeID", t => t.NodeId },
        { "Status!", s_status, t => t.Status },
        { "DesiredState", Words.TaskStates, t => t.DesiredState },
        { "NetworksAttachments", new() { { "Network!", s_network, a => a.Network }, { "Addresses", a => a.Addresses } }, t => t.Networks },
        { "GenericResources", CommonJson.GenericResource, t => t.AssignedGenericResources },
        { "JobIteration", CommonJson.Version, t => t.JobIteration },
    };

    public static void Write(Utf8JsonWriter json, SwarmTask task) => s_task.Write(json, task);
}
