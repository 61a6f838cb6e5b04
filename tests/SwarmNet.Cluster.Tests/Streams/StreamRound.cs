namespace SwarmNet.Cluster.Tests.Streams;

/// <summary>Many commands on one route, which are all cut by one blow.</summary>
internal static class StreamRound
{
    // On a busy machine, more clients at once would not end their TLS handshakes within the server's ten seconds.
    private const int StartedAtOnce = 16;

    private static int s_cases;

    /// <summary>Plays each command at each moment.</summary>
    /// <param name="lab">Where.</param>
    /// <param name="route">The way of the streams.</param>
    /// <param name="cut">What happens to it.</param>
    /// <param name="clients">The programs.</param>
    /// <param name="names">The commands; all that fit if there is none.</param>
    public static async Task<List<StreamCase>> PlayAsync(StreamLab lab, Route route, Cut cut, string[] clients, params string[] names)
    {
        var box = await lab.PrepareAsync(route);
        var gate = Path.Combine(lab.Work, "gate");
        File.Delete(gate);
        (await CommandResult.RunAsync("mkfifo", [gate])).Ok();
        List<StreamCase> cases =
        [
            .. from client in clients
               from command in StreamCommand.All
               where command.Fits(route, client) && (names.Length == 0 || names.Contains(command.Name))
               from moment in Enum.GetValues<Moment>()
               select new StreamCase(lab, route, client, command, moment, $"case{Interlocked.Increment(ref s_cases)}"),
        ];
        var struck = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Task.WhenAll(cases.Select(one => one.PrepareAsync()));
        List<Task> running = [];
        try
        {
            // A Docker Engine may create no container while a copy stands still, so the processes come first.
            var kinds = cases.GroupBy(one => one.HasProcess).OrderByDescending(kind => kind.Key);
            foreach (var group in kinds.SelectMany(kind => kind.Chunk(StartedAtOnce)))
            {
                running.AddRange(group.Select(one => Task.Run(() => one.RunAsync(box, struck.Task))));
                await LabHarness.UntilAsync(
                    () => Task.FromResult(group.All(one => one.Held.IsCompleted)), "all streams have reached their moments", everyMs: 50,
                    state: () => Task.FromResult(string.Join('\n', group.Where(one => !one.Held.IsCompleted))));
            }

            await lab.StrikeAsync(route, cut);
        }
        finally
        {
            // A FIFO that is open for writing lets all its readers through.
            using var open = File.OpenHandle(gate, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            struck.SetResult();
            await Task.WhenAll(running);
            await lab.SweepAsync(route);
        }

        return cases;
    }

    /// <summary>The oracle: all bytes and the exit code arrive, or the command fails. Only a real cut is a reason to fail.</summary>
    public static List<StreamCase> Violations(List<StreamCase> cases, Cut cut) =>
        cases.FindAll(one => one.ExitCode == 0 ? !one.IsWhole : (cut.IsHarmless || one.EndedEarly) && !CameTooLate(one));

    /// <summary>Both clients check again that the container runs once they are attached, and fail if it has just ended.</summary>
    private static bool CameTooLate(StreamCase one) =>
        one.Moment == Moment.Ended && one.Error.Contains("cannot attach to a stopped container", StringComparison.Ordinal);
}
