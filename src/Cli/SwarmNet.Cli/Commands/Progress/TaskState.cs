using Docker.DotNet.Models;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands.Progress;

/// <summary>Task states, numbered from 1 in the order in which a task passes them. An unknown one is 0.</summary>
internal static class TaskState
{
    public const int Ready = 7;
    public const int Running = 9;
    public const int Complete = 10;

    private static readonly string[] s_names =
        "new allocated pending assigned accepted preparing ready starting running complete shutdown failed rejected".Split(' ');

    public static int Actual(TaskResponse? task) => Array.IndexOf(s_names, task.State) + 1;

    public static int Desired(TaskResponse? task) => Array.IndexOf(s_names, task.Desired) + 1;

    public static bool IsTerminal(int state) => state > Running;

    public static bool IsKnown(TaskResponse? task) => Actual(task) != 0 && Desired(task) != 0;

    public static bool IsWanted(TaskResponse? task) => Desired(task) <= Complete && task.Desired != "remove";

    /// <summary>Whether the task's program has ended by itself, with any exit code.</summary>
    public static bool HasExited(TaskResponse? task) =>
        Actual(task) == Complete || task.Error.StartsWith("task: non-zero exit", StringComparison.Ordinal);

    public static bool IsRunning(TaskResponse? task) => !IsTerminal(Desired(task)) && Actual(task) == Running;
}
