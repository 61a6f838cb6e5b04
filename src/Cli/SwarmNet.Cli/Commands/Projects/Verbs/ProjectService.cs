using SwarmNet.Cli.Features.OneOffs;
using SwarmNet.Cli.Features.Stopping;
using SwarmNet.Cli.Specs;
using SwarmNet.Protocol;
using TaskState = SwarmNet.Cli.Commands.Progress.TaskState;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>A service of a project, or one of its one-off commands, as the swarm had it at one moment.</summary>
/// <param name="Key">The service's name in the files.</param>
/// <param name="Stored">The API's description.</param>
/// <param name="Tasks">All its tasks, oldest first.</param>
internal sealed record ProjectService(string Key, Json Stored, List<Json> Tasks)
{
    public string Id => Stored.Text("ID");

    public string Name => Stored.Text("Spec", "Name");

    public Json Container => Stored.At("Spec", "TaskTemplate", "ContainerSpec");

    public bool IsOneOff => OneOffCommand.IsOneOff(Stored.At("Spec"));

    public bool IsJob => Stored.At("JobStatus").Exists;

    public bool IsStopped => StoppingCommands.IsStopped(Stored);

    public IReadOnlyList<ServiceDependency> Dependencies =>
        Stored.Text("Spec", "Labels", ServiceDependency.Label) is { Length: > 0 } text ? ServiceDependency.Parse(text) : [];

    /// <summary>The tasks of each replica, oldest first.</summary>
    public List<List<Json>> Slots => [.. Tasks.Where(task => task.Text("DesiredState") != "remove")
        .GroupBy(task => (Slot: task.Number("Slot"), Node: IsGlobal ? task.Text("NodeID") : ""))
        .OrderBy(slot => slot.Key.Slot).ThenBy(slot => slot.Key.Node, StringComparer.Ordinal).Select(slot => slot.ToList())];

    /// <summary>Whether a replica has exited, and will not be started again.</summary>
    public bool HasEnded => !IsJob && Slots.Exists(slot => TaskState.HasExited(slot[^1]) || slot[^1].Text("Status", "State") == "rejected");

    /// <summary>Whether a replica has ended with an error, and will not be started again.</summary>
    public bool HasFailed => !IsJob && Slots.Exists(slot => slot[^1].Text("Status", "State") is "failed" or "rejected");

    /// <summary>Whether a task runs, or is about to.</summary>
    public bool IsActive => Tasks.Exists(task => IsLive(task) || (!IsJob && TaskState.IsWanted(task)));

    private bool IsGlobal => Stored.At("Spec", "Mode", "Global").Exists || Stored.At("Spec", "Mode", "GlobalJob").Exists;

    /// <summary>Whether the task has not ended yet.</summary>
    public static bool IsLive(Json task) => TaskState.Actual(task) is > 0 and <= TaskState.Running;

    /// <summary>Whether the task's program may be running. A task is <c>starting</c> until it is healthy.</summary>
    public static bool HasProcess(Json task) => task.Text("Status", "State") is "starting" or "running";

    public static int ExitCodeOf(Json task) => (int)task.Number("Status", "ContainerStatus", "ExitCode");

    /// <summary>The task that stands for a replica: the newest one that runs and is meant to, or else the newest.</summary>
    public static Json CurrentOf(List<Json> slot) => slot.FindLast(task => HasProcess(task) && TaskState.IsWanted(task)) ?? slot[^1];

    /// <summary>Compose's number of a replica, from 1. Replicas without a slot number are counted.</summary>
    public long IndexOf(Json task) =>
        IsJob || IsGlobal ? Slots.FindIndex(slot => slot.Contains(task)) + 1 : task.Number("Slot");

    /// <summary>A task's short name, such as <c>web-1</c>.</summary>
    public string LabelOf(Json task) => IsOneOff ? Name : $"{Key}-{IndexOf(task)}";
}
