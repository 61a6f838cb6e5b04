using SwarmNet.EngineApi.Json;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>Enumerations and the words that Docker's API has for them.</summary>
internal static class Words
{
    public static readonly WordTable<TaskState> TaskStates = new(
        "new pending assigned accepted preparing ready starting running complete shutdown failed rejected remove orphaned",
        empty: "unknown", ignoreCase: true);

    public static readonly WordTable<NodeRole> Roles = new("worker manager", "invalid Role: \"%s\"", empty: "", ignoreCase: true);

    public static readonly WordTable<NodeAvailability> Availabilities =
        new("active pause drain", "invalid Availability: \"%s\"", empty: "", ignoreCase: true);

    public static readonly WordTable<NodeMembership> Memberships = new("pending accepted", ignoreCase: true);
    public static readonly WordTable<NodeState> NodeStates = new("unknown down ready disconnected");
    public static readonly WordTable<Reachability> Reachabilities = new("unknown unreachable reachable");
    public static readonly WordTable<PortProtocol> Protocols = new("tcp udp sctp", "invalid protocol: \"%s\"");

    // The word for the first state is empty.
    private static readonly WordTable<UpdateStatus.Types.UpdateState> s_updateStates =
        new(" updating paused completed rollback_started rollback_paused rollback_completed");

    public static string Of(TaskState state) => TaskStates[state];

    public static string Of(NodeRole role) => Roles[role];

    public static string Of(NodeAvailability availability) => Availabilities[availability];

    public static string Of(NodeState state) => NodeStates[state];

    public static string Of(Reachability reachability) => Reachabilities[reachability];

    public static string Of(PortProtocol protocol) => Protocols[protocol];

    public static string Of(UpdateStatus.Types.UpdateState state) => s_updateStates[state];

    public static string Of(ServiceSpec.ModeOneofCase mode) => mode switch
    {
        ServiceSpec.ModeOneofCase.Global => "global",
        ServiceSpec.ModeOneofCase.ReplicatedJob => "replicated-job",
        ServiceSpec.ModeOneofCase.GlobalJob => "global-job",
        _ => "replicated",
    };

    public static TaskState? ParseTaskState(string word) => TaskStates.Parse(word);

    public static NodeRole? ParseRole(string word) => Roles.Parse(word);

    public static string RuntimeOf(TaskSpec? task) => task?.RuntimeCase switch
    {
        TaskSpec.RuntimeOneofCase.Attachment => "attachment",
        TaskSpec.RuntimeOneofCase.Generic => task.Generic.Kind,
        _ => "container",
    };
}
