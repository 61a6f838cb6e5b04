namespace SwarmNet.Perf.Growth;

/// <summary>One way to keep the things.</summary>
/// <param name="Name">For legend and table.</param>
/// <param name="RunAsync">Makes as many as the trial says, has it time the costs, checks that they were what they are called, and leaves nothing behind.</param>
/// <param name="Largest">The most that it can keep.</param>
internal sealed record Workload(string Name, Func<Trial, Task> RunAsync, int Largest = int.MaxValue);
