using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>Plays sequences on Docker Engine and on SwarmNet, each on a host of its own, and compares them after every step.</summary>
internal sealed class SequenceRunner : IAsyncDisposable
{
    private readonly List<EngineSocket> _engines = [];
    private Fixtures _fixtures = null!;
    private bool _isDockerOld;

    /// <summary>The steps of the last sequence that were compared, each with Docker's status.</summary>
    public List<(Step Step, string Status)> Played { get; } = [];

    /// <summary>The known difference that ended the last sequence; null if none did.</summary>
    public string? EndedBy { get; private set; }

    /// <summary>The known differences that the last sequence showed.</summary>
    public HashSet<string> Shown { get; } = [];

    /// <summary>Starts both engines. The argument is the command that runs dockerd.</summary>
    public static async Task<SequenceRunner> StartAsync(string dockerd)
    {
        Assume.That(StockEngine.Obstacle, Is.Null);
        var runner = new SequenceRunner();
        var witness = Path.GetTempFileName();
        try
        {
            (await CommandResult.RunAsync("gcc", ["-static", "-s", "-o", witness, ComparedEngine.PathOf("Generated/witness.c")], 120)).Ok();
            runner._fixtures = new Fixtures(await File.ReadAllBytesAsync(witness));

            // Live restore is always on in SwarmNet. No step needs a firewall.
            var docker = $"{dockerd} --live-restore --iptables=false --ip6tables=false";
            foreach (var (product, daemon) in new[] { ("Docker", docker), ("SwarmNet", EnginePair.OurDaemon) })
            {
                var command = $"bash {ComparedEngine.PathOf("Generated/restartable.sh")} {daemon} --bip 172.20.0.1/16";
                runner._engines.Add(new EngineSocket(await StockEngine.StartOtherAsync(command, CancellationToken.None), product));
            }

            var versions = await Task.WhenAll(runner._engines.Select(engine => engine.GetAsync("/version")));
            var common = versions.Min(answer => Version.Parse($"{answer.Json.GetProperty("ApiVersion")}"));
            runner._engines.ForEach(engine => engine.Prefix = $"/v{common}");
            runner._isDockerOld = common <= new Version(1, 41);
            return runner;
        }
        catch
        {
            await runner.DisposeAsync();
            throw;
        }
        finally
        {
            File.Delete(witness);
        }
    }

    /// <summary>Returns the differences that are not in <c>differences.txt</c>, each where it first showed.</summary>
    /// <param name="steps">The sequence.</param>
    /// <param name="timeout">How long the engines may disagree after a step, since both finish some work after they have responded.</param>
    /// <param name="reported">Kinds of differences that are not worth waiting for, because they have been reported.</param>
    public async Task<List<Difference>> PlayAsync(IReadOnlyList<Step> steps, TimeSpan timeout, IReadOnlySet<string> reported)
    {
        var players = await Task.WhenAll(
            _engines.Select(async engine => new Player(engine, await _fixtures.ResetAsync(engine), 8 * timeout)));
        List<Difference> found = [];
        HashSet<(string Subject, string Key, string Docker, string Ours)> listed = [];
        List<string> history = [];
        var (before, hasDiverged) = ((Observation?)null, false);
        Played.Clear();
        Shown.Clear();
        foreach (var step in steps.TakeWhile(_ => !hasDiverged))
        {
            var performed = Task.WhenAll(players.Select(player => player.PerformAsync(step)));
            await performed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (performed.Exception is { } failure)
            {
                throw new AggregateException($"{step} has failed in SWARMNET_STEPS='{string.Join("; ", steps)}'", failure.InnerExceptions);
            }

            List<Difference> fresh = [];
            Observation[] seen = [];
            await EngineSocket.UntilAsync(
                async () =>
                {
                    seen = await Task.WhenAll(players.Select(player => player.ObserveAsync(step)));
                    var all = Difference.Between(step, seen[0], seen[1], before);
                    fresh = all.FindAll(one => !found.Exists(old => old.Key == one.Key) && !IsListed(one));
                    EndedBy = fresh.Select(one => ReasonOf("diverges", one)).FirstOrDefault(reason => reason is not null);
                    fresh = EndedBy is null ? fresh : fresh.FindAll(one => one.IsLoss && ReasonOf("diverges", one) is null);
                    hasDiverged = EndedBy is not null || all.Exists(one => one.Diverges);
                    return fresh.TrueForAll(one => one.Key == "status" || (!one.Diverges && reported.Contains(one.Kind)));
                },
                timeout);
            Array.ForEach(players, player => player.EndStep());
            found.AddRange(fresh);
            var status = seen[0].GetValueOrDefault(("", "status"), "");
            Played.Add((step, status));
            history.Add(Difference.TextOf(step, status.StartsWith(Difference.Refused, StringComparison.Ordinal)));
            before = seen[1];
        }

        return found;

        // A difference of an object may last beyond the step that explains it.
        bool IsListed(Difference one) => listed.Contains((one.Subject, one.Key, one.Docker, one.Ours))
            || (ReasonOf("differs", one) is not null
                && (one.Subject.Length == 0 || listed.Add((one.Subject, one.Key, one.Docker, one.Ours))));

        string? ReasonOf(string kind, Difference one)
        {
            var reason = KnownDifferences.Explain(kind, one, history, _isDockerOld)?.Reason;
            Shown.UnionWith(reason is null ? [] : [reason]);
            return reason;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var engine in _engines)
        {
            await engine.DisposeAsync();
        }
    }
}
