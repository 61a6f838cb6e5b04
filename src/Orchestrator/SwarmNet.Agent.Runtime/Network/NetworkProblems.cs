using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network;

/// <summary>Words what the node's network cannot apply. All its sources end when the node leaves its swarm.</summary>
internal static class NetworkProblems
{
    public const string Prefix = "network/";

    private const string Retried =
        "this is tried again by itself; `swarm doctor` may name the cause, and the daemon's log on that node has more";

    /// <summary>Reports that a part loses traffic, or with a null <paramref name="text"/> that it works again.</summary>
    public static void Report(this NodeProblems problems, string subject, string? text, string remedy = Retried) =>
        problems.Set(Prefix + subject, text is null ? [] : [Of(subject, text, remedy)]);

    public static NodeProblem Of(string subject, string text, string remedy = Retried) =>
        new() { Kind = NodeProblem.Types.Area.Network, Subject = subject, Text = text, Remedy = remedy, AffectsAllTasks = true };
}
