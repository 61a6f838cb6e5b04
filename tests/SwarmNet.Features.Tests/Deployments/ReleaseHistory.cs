using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;
using SwarmNet.Protocol;
using Change = SwarmNet.Protocol.DeployedService.Types.Change;

namespace SwarmNet.Features.Tests.Deployments;

/// <summary>
/// Plays deployments, rotations and rollbacks one after another, with a failure in any service and failovers of the leader. It sees an
/// outcome as a client does, and judges by the tasks that run.
/// </summary>
internal sealed class ReleaseHistory(SimStack stack, int seed, HashSet<string> seen)
{
    private static readonly string[] s_services = ["db", "web", "worker"];
    private static readonly string[] s_faults = ["", "", "", "", "-bad-db", "-bad-web", "-bad-worker", "-unmigratable", "-unplaceable"];

    private readonly Random _random = new(seed);
    private readonly List<string> _log = [];

    // The values that a rotation or a successful deployment has replaced.
    private readonly HashSet<string> _dead = [];
    private string _value = "v0";

    private string Story => $"seed {seed}:\n{string.Join('\n', _log)}\n{stack.Trouble?.Text}\n{stack.Swarm.Dump()}";

    public async Task RunAsync()
    {
        var shapes = s_services.ToDictionary(name => name, _ => (Action: _random.Next(3), Order: _random.Next(2), Check: _random.Next(2)));
        var hasVolume = _random.Next(2) == 0;
        _log.Add($"{string.Join(' ', shapes)}, volume: {hasVolume}");
        stack.Migrates = task => !stack.VersionsIn(task.Spec)[1].Contains("unmigratable", StringComparison.Ordinal);
        stack.Shape = spec =>
        {
            var (action, order, check) = shapes[spec.Annotations.Name];
            spec.Update.FailureAction = (UpdateConfig.Types.FailureAction)action;
            spec.Update.Order = (UpdateConfig.Types.UpdateOrder)order;
            spec.Task.Container.Healthcheck = check == 0 ? null : new() { Test = { "CMD", "true" } };
            if (hasVolume && spec.Annotations.Name == "db")
            {
                spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Volume, Source = "data", Target = "/data" });
            }
        };
        await stack.DeployAsync(_value, seconds: 40);
        for (var step = 1; step <= 6; step++)
        {
            await CommandAsync(_random.Next(4), $"v{step}{s_faults[_random.Next(s_faults.Length)]}");
        }

        Assert.That(await CommandAsync(kind: 0, "fix"), Is.EqualTo("succeeded"), () => Story);
    }

    private async Task<string> CommandAsync(int kind, string version)
    {
        var name = kind switch { < 2 => "deployment", 2 => "rotation", _ => "rollback" };
        _log.Add($"{stack.Swarm.Now:mm:ss} {name} {version}");
        try
        {
            var turn = stack.Turn(TurnWait.Nothing);
            await (name switch
            {
                "deployment" => stack.DeployAsync(version, seconds: 0, turn),
                "rotation" => stack.RotateAsync(version, seconds: 0, turn),
                _ => stack.RollBackAsync(new(0), turn),
            });
        }
        catch (ApiException refusal) when (name == "rollback" && refusal.Status == 400)
        {
            _log.Add(refusal.Message);
            return "refused";
        }

        var outcome = AwaitOutcome();
        _log.Add($"#{stack.State.Latest!.Number} to {stack.State.Latest.RollbackTo} {outcome}: {stack.State.Latest.Message}");
        seen.Add($"{name} {outcome}");
        if (name == "rotation" || (name == "deployment" && outcome == "succeeded"))
        {
            _dead.Add(_value);
            _value = version;
        }

        CheckRelease(outcome, isRotation: name == "rotation");
        if (name != "deployment" && !stack.UsesConfig)
        {
            var given = s_services.Select(service => stack.VersionsIn(stack.Find(service)!.Spec.Task)[1]);
            Assert.That(outcome == "succeeded" || name == "rotation" ? given.Intersect(_dead) : [], Is.Empty, () => Story);
        }

        if (outcome == "succeeded" && _random.Next(4) == 0)
        {
            await ChangeByHandAsync();
        }

        return outcome;
    }

    /// <summary>A success that a client has seen is final, however soon the next change comes.</summary>
    private async Task ChangeByHandAsync()
    {
        _log.Add("worker is changed by hand");
        await stack.UpdateAsync("worker", spec => spec.Task.Container.Env.Add($"AT={stack.Swarm.Now.Ticks}"));
        stack.Pass(15);
        Assert.That(DeploymentRoutes.List(stack.State, stack.Swarm.Now)[^1].Outcome, Is.EqualTo("succeeded"), () => Story);
    }

    private string AwaitOutcome()
    {
        return stack.AwaitOutcome(Disturb)?.Record.Outcome ?? throw new AssertionException($"the command never ends, {Story}");

        void Disturb()
        {
            // A client's looks fall between those of the leader.
            stack.Swarm.Advance(TimeSpan.FromMilliseconds(_random.Next(400)));
            if (_random.Next(15) == 0)
            {
                stack.Swarm.Elect();
            }
        }
    }

    private void CheckRelease(string outcome, bool isRotation)
    {
        var members = stack.State.Latest!.Services;
        seen.Add(members.Any(member => member.Change == Change.Returned) ? "returned" : "");
        seen.Add(members.Any(member => member.Change == Change.Kept) ? "kept" : "");

        // A service whose own tasks fail is named for that. The trouble that is easily missed is among those that look well.
        var releases = s_services.Where(name => outcome == "succeeded" || stack.IsWell(name))
            .SelectMany(name => stack.Swarm.Running(stack.Find(name)!.Id))
            .Select(task => string.Join('/', stack.VersionsIn(task.Spec))).Distinct().ToList();
        if (outcome == "succeeded")
        {
            // A rotation answers only for the secret. The images stay as a failed deployment has left them.
            Assert.That(releases.DistinctBy(release => isRotation ? release.Split('/')[1] : release), Has.One.Items, () => Story);
        }

        if (releases.Count > 1)
        {
            seen.Add("mixed");
            Assert.That(stack.Trouble, Is.Not.Null, () => $"why does not name {string.Join(" and ", releases)}, {Story}");
        }
    }
}
