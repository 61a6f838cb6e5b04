using System.Diagnostics;
using System.Net;
using System.Runtime.CompilerServices;

namespace SwarmNet.Perf.Growth;

/// <summary>One run of a workload at one size: times what it is given, into the subject's curves.</summary>
internal sealed class Trial(string workload, int count, List<Curve> curves)
{
    /// <summary>A way to change: the callee finds out what differs.</summary>
    public const string WholeList = "given the whole list";

    /// <summary>A way to change: the caller says what differs.</summary>
    public const string ChangeAlone = "given the change";

    private static readonly int MostChanges = Smoke.Or(51, 3);
    private static readonly TimeSpan EnoughChanging = TimeSpan.FromSeconds(1);

    /// <summary>How many things there are to be.</summary>
    public int Count => count;

    /// <summary>An address of 10.0.0.0/8 for each number below 16 million.</summary>
    public static IPAddress Address(int number) => new([10, (byte)(number >> 16), (byte)(number >> 8), (byte)number]);

    /// <summary>Ends the run when what was timed has not done its work.</summary>
    public static void Check(bool holds, [CallerArgumentExpression(nameof(holds))] string what = "")
    {
        if (!holds)
        {
            throw new InvalidOperationException($"This does not hold: {what}");
        }
    }

    public Task LoadAsync(Func<Task> load) => TimeAsync(CurveOf(Cost.Load, ""), load, collect: true);

    public void Load(Action load) => LoadAsync(Completed(load)).GetAwaiter().GetResult();

    /// <summary>Times a change again and again, three times at least; <paramref name="undo"/> follows each and does not count.</summary>
    public async Task ChangeAsync(Func<Task> change, Func<Task>? undo = null, string way = "")
    {
        Curve curve = CurveOf(Cost.Change, way);
        long start = 0;
        for (int i = 0; i < 3 || (i < MostChanges && Stopwatch.GetElapsedTime(start) < EnoughChanging); i++)
        {
            await TimeAsync(curve, change, collect: i == 0);
            start = i == 0 ? Stopwatch.GetTimestamp() : start;
            await (undo?.Invoke() ?? Task.CompletedTask);
        }
    }

    public void Change(Action change, Action? undo = null, string way = "") => ChangeAsync(Completed(change), undo is null ? null : Completed(undo), way).GetAwaiter().GetResult();

    /// <summary>Left out where it would take too long.</summary>
    public Task ReviewAsync(Func<Task> review) => CurveOf(Cost.Review, "") is var curve && curve.IsAffordable(count) ? TimeAsync(curve, review, collect: true) : Task.CompletedTask;

    public void Review(Action review) => ReviewAsync(Completed(review)).GetAwaiter().GetResult();

    private static Func<Task> Completed(Action action) => () =>
    {
        action();
        return Task.CompletedTask;
    };

    private async Task TimeAsync(Curve curve, Func<Task> work, bool collect)
    {
        if (collect)
        {
            GC.Collect(); // the garbage of what came before is not this one's cost
        }

        long start = Stopwatch.GetTimestamp();
        await work();
        curve.Add(count, Stopwatch.GetElapsedTime(start));
    }

    private Curve CurveOf(Cost cost, string way)
    {
        if (curves.Find(curve => (curve.Workload, curve.Cost, curve.Way) == (workload, cost, way)) is not { } found)
        {
            curves.Add(found = new Curve(workload, cost, way));
        }

        return found;
    }
}
