using Docker.DotNet.Models;
using SwarmNet.Cli.Commands.Stacks;
using ServiceDependency = SwarmNet.Protocol.ServiceDependency;
using TaskState = SwarmNet.Cli.Commands.Progress.TaskState;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>A service of a project, or one of its one-off commands, as the swarm had it at one moment.</summary>
/// <param name="Key">The service's name in the files.</param>
/// <param name="Stored">The API's description.</param>
/// <param name="Tasks">All its tasks, oldest first.</param>
internal sealed record ProjectService(string Key, EngineService Stored, List<TaskResponse> Tasks)
{
    public string Id => Stored.ID;

    public string Name => Stored.Name;

    public ContainerSpec Container => Stored.Container;

    public bool IsOneOff => SpecParts.IsOneOff(Stored.Spec);

    public bool IsJob => Stored.JobStatus is not null;

    public bool IsStopped => SpecParts.IsStopped(Stored.Spec);

    public IReadOnlyList<ServiceDependency> Dependencies => SpecParts.DependenciesOf(Stored.Spec);

    /// <summary>The tasks of each replica, oldest first.</summary>
    public List<List<TaskResponse>> Slots => [.. Tasks.Where(task => task.Desired != "remove")
        .GroupBy(task => (Slot: task.SlotNumber, Node: Stored.IsGlobal ? task.NodeId : ""))
        .OrderBy(slot => slot.Key.Slot).ThenBy(slot => slot.Key.Node, StringComparer.Ordinal).Select(slot => slot.ToList())];

    /// <summary>Whether a replica has exited, and will not be started again.</summary>
    public bool HasEnded => !IsJob && Slots.Exists(slot => TaskState.HasExited(slot[^1]) || slot[^1].State == "rejected");

    /// <summary>Whether a replica has ended with an error, and will not be started again.</summary>
    public bool HasFailed => !IsJob && Slots.Exists(slot => slot[^1].State is "failed" or "rejected");

    /// <summary>Whether a task runs, or is about to.</summary>
    public bool IsActive => Tasks.Exists(task => IsLive(task) || (!IsJob && TaskState.IsWanted(task)));

    /// <summary>Whether the task has not ended yet.</summary>
    public static bool IsLive(TaskResponse task) => TaskState.Actual(task) is > 0 and <= TaskState.Running;

    /// <summary>Whether the task's program may be running. A task is <c>starting</c> until it is healthy.</summary>
    public static bool HasProcess(TaskResponse? task) => task.State is "starting" or "running";

    public static int ExitCodeOf(TaskResponse? task) => (int)task.ExitCode;

    /// <summary>The task that stands for a replica: the newest one that runs and is meant to, or else the newest.</summary>
    public static TaskResponse CurrentOf(List<TaskResponse> slot) =>
        slot.FindLast(task => HasProcess(task) && TaskState.IsWanted(task)) ?? slot[^1];

    /// <summary>Compose's number of a replica, from 1. Replicas without a slot number are counted.</summary>
    public long IndexOf(TaskResponse? task) =>
        IsJob || Stored.IsGlobal ? Slots.FindIndex(slot => slot.Contains(task!)) + 1 : task.SlotNumber;

    /// <summary>A task's short name, such as <c>web-1</c>.</summary>
    public string LabelOf(TaskResponse task) => IsOneOff ? Name : $"{Key}-{IndexOf(task)}";
}
