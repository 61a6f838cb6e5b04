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

    public static int Actual(Json task) => Array.IndexOf(s_names, task.Text("Status", "State")) + 1;

    public static int Desired(Json task) => Array.IndexOf(s_names, task.Text("DesiredState")) + 1;

    public static bool IsTerminal(int state) => state > Running;

    public static bool IsKnown(Json task) => Actual(task) != 0 && Desired(task) != 0;

    public static bool IsWanted(Json task) => Desired(task) <= Complete;

    /// <summary>Whether the task's program has ended by itself, with any exit code.</summary>
    public static bool HasExited(Json task) =>
        Actual(task) == Complete || task.Text("Status", "Err").StartsWith("task: non-zero exit", StringComparison.Ordinal);

    public static bool IsRunning(Json task) => !IsTerminal(Desired(task)) && Actual(task) == Running;
}
