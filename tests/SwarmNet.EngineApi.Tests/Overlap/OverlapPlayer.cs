using System.Diagnostics;
using System.Text.Json;

namespace SwarmNet.Testing.Overlap;

/// <summary>Sends seeded groups of two or three overlapping requests to a container, and checks them against the model.</summary>
/// <param name="send">Sends a method, a path and perhaps JSON to the engine.</param>
/// <param name="image">An image that has <c>/bin/busybox</c>.</param>
internal sealed class OverlapPlayer(Func<string, string, string?, Task<(int Status, string Body)>> send, string image)
{
    private const string Script = "trap 'exit 0' TERM; trap 'exit 3' USR2; /bin/busybox sleep 1000 & while :; do wait; done";

    private static readonly Verb[] s_verbs =
        [.. Enum.GetValues<Verb>(), Verb.Start, Verb.Start, Verb.Start, Verb.Start, Verb.Stop, Verb.Stop, Verb.Kill, Verb.Pause];

    private HashSet<ContainerModel> _states = [];
    private (string Id, string Label, Policy Policy) _container;
    private string _startedAt = "";

    /// <summary>Docker counts <c>start</c> during the delay of a restart policy as too late, and refuses <c>unpause</c> with 500.</summary>
    public bool IsForDocker { get; init; }

    /// <summary>Whether each request of a group waits for the answer to the one before.</summary>
    public bool IsSequential { get; init; }

    /// <summary>How many groups had a request that was sent before an earlier one was answered.</summary>
    public int Overlapped { get; private set; }

    /// <summary>Plays the groups of a seed, and describes those that the model cannot explain.</summary>
    public async Task<List<string>> PlayAsync(int seed, int groups)
    {
        var random = new Random(seed);
        List<string> failures = [];
        for (var group = 0; group < groups; group++)
        {
            // What is drawn does not depend on outcomes, so a seed always gives the same requests.
            var policy = (Policy)Math.Max(0, random.Next(-1, 3));
            var plan = Enumerable.Range(0, random.Next(2, 4))
                .Select(_ => (Verb: s_verbs[random.Next(s_verbs.Length)], DelayMs: random.Next(2) * random.Next(40))).ToList();
            if (_states.All(state => state.Phase == Phase.Removed))
            {
                await CreateAsync(policy);
            }

            var before = _states;
            var calls = await SendAsync(plan.ConvertAll(one => IsForDocker && one.Verb == Verb.Crash ? (Verb.Stat, one.DelayMs) : one));
            Overlapped += calls.Any(one => calls.Any(other => one.Sent < other.Sent && other.Sent < one.Answered)) ? 1 : 0;
            var shown = await InspectAsync();
            var after = ContainerModel.After(before, calls);
            _states = [.. after.Where(state => state.Shown == shown).Select(state => state with { IsFresh = false })];
            if (_states.Count == 0)
            {
                var first = calls.Min(call => call.Sent);
                var texts = calls.OrderBy(call => call.Sent).Select(call => $"{call.Verb} {call.Outcome} "
                    + $"({Stopwatch.GetElapsedTime(first, call.Sent).TotalMilliseconds:0} to "
                    + $"{Stopwatch.GetElapsedTime(first, call.Answered).TotalMilliseconds:0} ms)");
                failures.Add($"seed {seed}, group {group}, policy {_container.Policy}: "
                    + $"{string.Join(" or ", before.Select(one => one.Shown))}; {string.Join("; ", texts)}; {shown}");
                await CallAsync(Verb.ForceRemove);
            }
        }

        await CallAsync(Verb.ForceRemove);
        _states = [];
        return failures;
    }

    private async Task CreateAsync(Policy policy)
    {
        var label = Guid.NewGuid().ToString("N");
        var (status, body) = await send("POST", "/containers/create", $$$"""
            {"Image":"{{{image}}}","Cmd":["/bin/busybox","sh","-c","{{{Script}}}"],"StopSignal":"SIGTERM","Labels":{"{{{label}}}":""},
             "HostConfig":{"NetworkMode":"none","AutoRemove":{{{(policy == Policy.AutoRemove ? "true" : "false")}}},
              "RestartPolicy":{"Name":"{{{(policy == Policy.Always ? "always" : "no")}}}"} }}
            """);
        Assert.That(status, Is.EqualTo(201), body);
        _container = ($"{JsonElement.Parse(body).GetProperty("Id")}", label, policy);
        (_states, _startedAt) = ([new ContainerModel(policy, Phase.Created)], "0001-01-01T00:00:00Z");
    }

    private async Task<Call[]> SendAsync(List<(Verb Verb, int DelayMs)> plan)
    {
        if (!IsSequential)
        {
            return await Task.WhenAll(plan.Select(async one =>
            {
                await Task.Delay(one.DelayMs);
                return await CallAsync(one.Verb);
            }));
        }

        List<Call> calls = [];
        foreach (var (verb, _) in plan)
        {
            calls.Add(await CallAsync(verb));
            await StateAsync();
        }

        return [.. calls];
    }

    private async Task<Call> CallAsync(Verb verb)
    {
        // The program ignores SIGWINCH.
        var (container, sent) = ($"/containers/{_container.Id}", Stopwatch.GetTimestamp());
        var (status, body) = await (verb switch
        {
            Verb.Stop or Verb.Restart => send("POST", $"{container}/{verb}?t=1".ToLowerInvariant(), null),
            Verb.SlowStop => send("POST", $"{container}/stop?t=1&signal=SIGWINCH", null),
            Verb.SlowRestart => send("POST", $"{container}/restart?t=1&signal=SIGWINCH", null),
            Verb.Crash => send("POST", $"{container}/kill?signal=SIGUSR2", null),
            Verb.Remove => send("DELETE", container, null),
            Verb.ForceRemove => send("DELETE", $"{container}?force=1", null),
            Verb.Prune => send("POST", $$"""/containers/prune?filters={"label":["{{_container.Label}}"]}""", null),
            Verb.Rename => send("POST", $"{container}/rename?name=n{Guid.NewGuid():N}", null),
            Verb.Update => send("POST", $"{container}/update", """{"CpuShares":512}"""),
            Verb.Stat => send("HEAD", $"{container}/archive?path=/bin", null),
            _ => send("POST", $"{container}/{verb}".ToLowerInvariant(), null),
        });
        var outcome = (verb, status) switch
        {
            (Verb.Prune, 200) => body.Contains(_container.Id, StringComparison.Ordinal) ? "pruned" : "kept",
            (Verb.Unpause, 500) when IsForDocker => "409",
            (_, 400 or >= 500) => $"{status} {body.Trim()}",
            _ => $"{status}",
        };
        return new Call(verb, outcome, sent, Stopwatch.GetTimestamp());
    }

    private async Task<string> InspectAsync()
    {
        if (await StateAsync() is not { } state)
        {
            return "removed";
        }

        var before = _startedAt;
        _startedAt = $"{state.GetProperty("StartedAt")}";
        return $"{state.GetProperty("Status")}{(_startedAt == before ? "" : " anew")}";
    }

    /// <summary>Null if the container is gone. It waits for an automatic removal, and for a start by the policy.</summary>
    private async Task<JsonElement?> StateAsync()
    {
        for (var waiting = Stopwatch.StartNew(); ; await Task.Delay(5))
        {
            var (status, body) = await send("GET", $"/containers/{_container.Id}/json", null);
            if (status == 404)
            {
                return null;
            }

            var state = JsonElement.Parse(body).GetProperty("State");
            var isPassing = $"{state.GetProperty("Status")}" switch
            {
                "removing" or "dead" => true,
                "exited" => _container.Policy == Policy.AutoRemove,
                "restarting" => state.GetProperty("ExitCode").GetInt32() == 0,
                _ => false,
            };
            if (!isPassing || waiting.Elapsed > TimeSpan.FromSeconds(20))
            {
                return state;
            }
        }
    }
}
