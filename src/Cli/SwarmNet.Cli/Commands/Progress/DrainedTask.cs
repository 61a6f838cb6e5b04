using Docker.DotNet.Models;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands.Progress;

/// <summary>What becomes of one task of a drained node.</summary>
/// <param name="first">The task when it was first seen.</param>
/// <param name="since">A version of the store from then: what failed before has nothing to do with the drain.</param>
internal sealed class DrainedTask(TaskResponse first, ulong since)
{
    private readonly SlotTracker _successor = new();

    public string ServiceId => first.ServiceId;

    public long Slot => first.SlotNumber;

    public string Text { get; private set; } = "";

    public bool IsOver { get; private set; }

    /// <summary>Whether it has not been told to stop, as when its data cannot move.</summary>
    public bool MayWaitForVolumes { get; private set; }

    /// <summary>Why its successor could not be prepared, so that it runs on; null otherwise.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Takes the tasks of its slot as they are now. True when <see cref="Text"/> has changed.</summary>
    public bool Look(List<TaskResponse> slot, bool isNodeDown, Names names)
    {
        var own = slot.Find(task => task.ID == first.ID);
        var isToldToStop = own is null || !TaskState.IsWanted(own);
        var hasEnded = own is null || TaskState.IsTerminal(TaskState.Actual(own));
        var isReplaced = Slot > 0 && first.JobIteration is null;

        // A history that still has this task would have a failed successor too.
        var mayHideFailures = own is null || (isNodeDown && !hasEnded);
        var (successor, isSettled) = isReplaced ? Successor(slot, names, mayHideFailures) : ("", true);
        IsOver = isSettled && (isToldToStop ? hasEnded || isNodeDown : hasEnded && !isReplaced);
        var state = hasEnded ? "stopped" : !isToldToStop ? "still here" : isNodeDown ? "its node is down" : "stopping";
        MayWaitForVolumes = !isToldToStop && !hasEnded;
        var rejected = slot.Find(task => task.Desired == "ready" && task.State == "rejected");
        Refusal = isToldToStop || hasEnded || rejected is null ? null : $"{names.Node(rejected.NodeId)}: {Reason(rejected)}";
        var before = Text;
        Text = successor.Length > 0 ? $"{state}; {successor}" : isReplaced && IsOver ? $"{state}; not replaced" : state;
        return Text != before;
    }

    private (string Text, bool IsSettled) Successor(List<TaskResponse> slot, Names names, bool mayHideFailures)
    {
        var others = slot.Where(task => task.NodeId != first.NodeId).OrderByDescending(task => task.Created).ToList();
        var live = others.FindAll(task => !TaskState.IsTerminal(TaskState.Desired(task)));
        var failed = others.FindAll(task => task.State is "failed" or "rejected" or "complete" && task.VersionIndex > since);

        // A host that returns reports the end of its tasks late. Those came before this one, and are not its successors.
        failed.RemoveAll(task => task.Created < first.Created);
        if (live.Count > 0)
        {
            _successor.Observe(live);
        }

        // A task that was only prepared gives way to one with the old task's addresses.
        var hasGivenWay = _successor.Ends == 1 && _successor.Ended.Desired == "ready";
        var isAnother = mayHideFailures && live.Count > 0 && _successor.Ends > 0 && !hasGivenWay
            && !slot.Exists(task => task.ID == _successor.Ended?.ID);
        return (live.FindAll(TaskState.IsRunning), live, failed) switch
        {
            ([var runs, ..], _, _) => ($"the new task runs on {names.Node(runs.NodeId)}", true),
            (_, _, [var ended, ..]) => ($"the new task has ended on {names.Node(ended.NodeId)}: {Reason(ended)}", true),
            (_, [var moves, ..], _) when moves.Message.StartsWith("moving volume ", StringComparison.Ordinal)
                && moves.Error.Length == 0 => (moves.Message, false),

            // The task waits for a moment before its volume starts to move. If it waits after a move, that has failed.
            (_, [var parked, ..], _) when parked.Error.EndsWith(" to move", StringComparison.Ordinal) =>
                (Reason(parked), parked.Message.StartsWith("moving volume ", StringComparison.Ordinal)),
            (_, [var waits, ..], _) when waits.Error.Length > 0 => ($"the new task is {waits.State}: {Reason(waits)}", true),

            // With a short history of tasks a failure may never be seen.
            _ when isAnother => ("the new task has ended and is restarted", true),
            (_, [var starts, ..], _) => (starts.NodeId is { Length: > 0 } node ? $"the new task starts on {names.Node(node)}" : "", false),
            _ => ("", true),
        };
    }

    private static string Reason(TaskResponse task) =>
        string.Concat((task.Error is { Length: > 0 } error ? error : task.State).Select(c => char.IsControl(c) ? ' ' : c));
}
