using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.Bench.Load;
using SwarmNet.Features.Bench.Reports;

namespace SwarmNet.Features.Bench;

/// <summary>One run on the leader. For one pair after another it starts tasks, takes the samples and removes the tasks.</summary>
internal sealed class BenchRun(
    BenchPlan plan, ClusterStore store, ControlApi control, AskNode ask, TimeProvider time, Func<BenchProgress, Task> report)
{
    private const double WarmUpSeconds = 0.05;

    // New endpoints reach the other node by gossip.
    private static readonly TimeSpan s_reachTimeout = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_slack = TimeSpan.FromMinutes(2);

    // Each sample needs about ten round trips besides its load, which take long between distant hosts.
    private static readonly TimeSpan s_sampleSlack = TimeSpan.FromSeconds(2);

    private readonly int _total = plan.Pairs.Sum(plan.SamplesOf);
    private int _done;

    public async Task<BenchReport> RunAsync(CancellationToken cancellationToken)
    {
        var (started, pairs) = (time.GetUtcNow(), new List<PairReport>());
        var minutes = Math.Ceiling(plan.Pairs.Sum(pair => plan.LengthOf(pair).TotalMinutes));
        await report(new BenchProgress($"the run takes at least {minutes} min", _done, _total));
        foreach (var pair in plan.Pairs)
        {
            var done = _done + plan.SamplesOf(pair);
            pairs.Add(await RunAsync(pair, cancellationToken));
            _done = done;
        }

        return new BenchReport(BenchReport.CurrentFormat, started, plan.Settings, pairs);
    }

    private static BenchHost Merge(BenchHost before, BenchHost after) =>
        before.FastPath == after.FastPath ? after : after with { FastPath = $"{before.FastPath}, later {after.FastPath}" };

    private Task ProgressAsync(BenchPair pair, string text) => report(new BenchProgress(
        $"{NodeAnswer.NameOf(store.View, pair.Client.Id)} to {NodeAnswer.NameOf(store.View, pair.Server.Id)}: {text}", _done, _total));

    private async Task<PairReport> RunAsync(BenchPair pair, CancellationToken cancellationToken)
    {
        var streamTests = pair.Paths.SelectMany(plan.TestsOf).Count(test => test == LoadTest.Stream || LoadTest.HasStreams(test));
        var settling = TimeSpan.FromSeconds(streamTests * plan.Settings.Rounds * LoadTest.MaxSettleSeconds);
        var limit = (2 * plan.LengthOf(pair)) + settling + (plan.SamplesOf(pair) * s_sampleSlack) + s_slack;
        using var deadline = new CancellationTokenSource(limit, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        var stage = new BenchStage(store, control, pair, time.GetUtcNow() + limit, time);
        var sampler = new PairSampler(plan, pair, stage, ask);
        var results = new PairResults(pair.Paths);
        var client = new BenchHost(NodeAnswer.NameOf(store.View, pair.Client.Id));
        var server = new BenchHost(NodeAnswer.NameOf(store.View, pair.Server.Id));
        var error = "";
        try
        {
            await ProgressAsync(pair, "starting tasks");
            (client, server) = await sampler.DescribeAsync(ending.Token);
            await stage.StartAsync(ending.Token);
            foreach (var path in pair.Paths)
            {
                await ProgressAsync(pair, $"warming up {path.Name}");
                if ((stage.ProblemOf(path.From) ?? stage.ProblemOf(path.To) ?? await WarmUpAsync(sampler, path, ending.Token)) is { } why)
                {
                    results.Fail(path, null, path != BenchPath.Host ? why
                        : pair.Server.Wireguard?.Host.IsBehindNat == true ? "the server's host is behind NAT"
                        : $"{why}; open port {plan.Port} or choose another with --port");
                }
            }

            // The fast path is turned on when a node gets its first network.
            (client, server) = await sampler.DescribeAsync(ending.Token);
            await MeasureAsync(pair, sampler, results, ending.Token);
            var after = await sampler.DescribeAsync(ending.Token);
            (client, server) = (Merge(client, after.Client), Merge(server, after.Server));
        }
        catch (ApiException failure)
        {
            error = failure.Message;
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            error = $"the measurement was stopped at its limit of {limit.TotalSeconds:F0} s";
        }
        finally
        {
            using var stopping = new CancellationTokenSource(s_stopTimeout, time);
            await sampler.StopAsync(stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await stage.RemoveAsync();
        }

        return results.Report(client, server, error);
    }

    /// <summary>Waits until the path carries traffic. Returns why it does not, or null.</summary>
    private async Task<string?> WarmUpAsync(PairSampler sampler, BenchPath path, CancellationToken cancellationToken)
    {
        var start = time.GetTimestamp();
        while (true)
        {
            try
            {
                var test = path == BenchPath.Dns ? LoadTest.Dns : LoadTest.RequestResponse;
                await sampler.MeasureAsync(path, test, WarmUpSeconds, LoadWire.MessageSize, cancellationToken);
                return null;
            }
            catch (ApiException failure) when (failure.Status == 409)
            {
                if (path.To.Length + path.From.Length == 0 || time.GetElapsedTime(start) > s_reachTimeout)
                {
                    return failure.Message;
                }
            }

            await Task.Delay(s_retryDelay, time, cancellationToken);
        }
    }

    private async Task MeasureAsync(BenchPair pair, PairSampler sampler, PairResults results, CancellationToken cancellationToken)
    {
        for (var round = 1; round <= plan.Settings.Rounds; round++)
        {
            results.AddOtherLoad(await sampler.MeasureOtherLoadAsync(cancellationToken));

            // The paths take turns within each test, in alternating order, so that a drift of the machines favours none of them.
            var paths = round % 2 == 1 ? pair.Paths : [.. pair.Paths.Reverse()];
            foreach (var (test, path) in
                from test in plan.Settings.Tests.Append(LoadTest.Dns)
                from path in paths
                where plan.TestsOf(path).Contains(test)
                select (test, path))
            {
                if (!results.HasFailed(path, test))
                {
                    await ProgressAsync(pair, $"round {round}, {test}, {path.Name}");
                    try
                    {
                        var sample = await sampler.MeasureAsync(path, test, plan.Settings.Seconds, plan.Settings.Size, cancellationToken);
                        results.Add(path, sample with { Round = round });
                    }
                    catch (ApiException failure) when (failure.Status == 409)
                    {
                        results.Fail(path, test, failure.Message);
                    }
                }

                _done++;
            }
        }
    }
}
