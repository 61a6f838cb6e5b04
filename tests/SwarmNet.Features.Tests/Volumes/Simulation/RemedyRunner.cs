using System.Text.RegularExpressions;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Volumes.Simulation;

/// <summary>An operator who reads <c>why</c> and does what it says, until every task runs.</summary>
internal sealed partial class RemedyRunner(SimSwarm swarm, Action<string> log)
{
    private const int MaxRounds = 20;

    public void RunAll()
    {
        swarm.FailingCopies = 0;
        for (var round = 0; round < MaxRounds; round++)
        {
            swarm.Settle();
            if (swarm.Waiting is not [var task, ..])
            {
                return;
            }

            if (Reason(task) is { } reason)
            {
                log($"why: {reason.Subject} {reason.Text} => {reason.Remedy}");
                Run(task, reason);
            }
            else
            {
                ClearOtherObstacles(task);
            }
        }

        throw new VolumeViolation($"{MaxRounds} remedies have not started {swarm.Waiting.FirstOrDefault()?.Id}");
    }

    /// <summary>The reason with which <c>why</c> says that the task waits for a volume.</summary>
    public Reason? Reason(SwarmTask task) =>
        new Explainer(swarm.View, swarm.Cluster.Now).Of(swarm.View.Services.Get(task.ServiceId)!).Reasons
        .FirstOrDefault(reason => reason.Text.StartsWith("is waiting for ", StringComparison.Ordinal)
            && reason.Text.Contains("volume", StringComparison.Ordinal));

    private static bool IsLossy(string remedy) => remedy.StartsWith("start without", StringComparison.Ordinal)
        || remedy.StartsWith("go ", StringComparison.Ordinal) || remedy.StartsWith("give up", StringComparison.Ordinal);

    private static List<string[]> Commands(string remedy) =>
        [.. Command().Matches(remedy).Select(match => match.Groups[1].Value.Replace("'", "", StringComparison.Ordinal).Split(' '))];

    [GeneratedRegex("`swarm ([^`]*)`")]
    private static partial Regex Command();

    private void Run(SwarmTask task, Reason reason)
    {
        var remedies = reason.Remedy.Split("; or ").ToLookup(IsLossy);
        var safe = remedies[false].ToList();
        if (safe.Count > 0 && TryRun(safe[swarm.Cluster.Random.Next(safe.Count)]))
        {
            return;
        }

        // Only data that somebody has given up already may be out of the reach of every remedy.
        var lossy = remedies[true].Select(Commands).ToList();
        if (lossy.Find(one => one is [[_, "failover", _]]) is [[_, _, var volume]] && swarm.Standbys.FailOver(volume) is null)
        {
            log($"swarm volume failover {volume}");
            return;
        }

        lossy.RemoveAll(one => one is [[_, "failover", _]]);
        var commands = lossy.Find(one => one is [[_, "move", .., var name, var node]] && swarm.Ledger.Keeps(name)
                && swarm.Ledger.CanRevive(name, swarm.Host(node)))
            ?? (lossy.Count == 0 ? [] : lossy[swarm.Cluster.Random.Next(lossy.Count)]);
        if (commands.Count == 0)
        {
            throw new VolumeViolation($"no remedy works for {task.Id}: {reason.Remedy}");
        }

        foreach (var command in commands)
        {
            var name = command[1] == "release" ? command[2] : command[^2];
            Execute(swarm.Ledger.Keeps(name) && !(command[1] == "move" && swarm.Ledger.CanRevive(name, swarm.Host(command[^1])))
                ? throw new VolumeViolation($"the only remedy for {task.Id} loses data that could have been kept: {reason.Remedy}")
                : command);
        }
    }

    private bool TryRun(string remedy)
    {
        switch (remedy.Split(' '))
        {
            case ["start", var name, "again"]:
                return Bring(swarm.Host(name));
            case ["join", "the", "hosts", ..]:
                return swarm.Hosts.ConvertAll(Bring).Contains(true);
            case ["join", var name, ..]:
                return Bring(swarm.Host(name));
            case ["compare", ..]:
                var releases = Commands(remedy).FindAll(command => command[1] == "release");
                Execute(releases.Find(command => !swarm.Ledger.IsNewest(command[2], swarm.Host(command[3]))) ?? releases[0]);
                return true;
            default:
                Commands(remedy).ForEach(Execute);
                return Commands(remedy).Count > 0;
        }
    }

    /// <summary>Starts a host, and joins it if it is no member.</summary>
    private static bool Bring(SimHost host)
    {
        if (host.IsConnected)
        {
            return false;
        }

        (host.Node is null ? (Action)host.Join : host.Start)();
        return true;
    }

    private void Execute(string[] command)
    {
        log($"swarm {string.Join(' ', command)}");
        string? refusal = null;
        switch (command)
        {
            case ["volume", "move", "--from", var from, var name, var to]:
                refusal = swarm.Move(name, swarm.Host(from), swarm.Host(to));
                break;
            case ["volume", "release", var name, var node]:
                refusal = swarm.Release(name, node);
                break;
            case ["volume", "rm", "--node", var node, var name]:
                refusal = swarm.Remove(name, swarm.Host(node));
                break;
            case ["node", "update", "--availability", "active", var node]:
                swarm.SetAvailability(swarm.Host(node), NodeAvailability.Active);
                break;
            case ["service", "update", "--constraint-rm", var constraint, var service]:
                swarm.Update(service, spec => spec.Task.Placement.Constraints.Remove(constraint));
                break;
            case ["node", "rm", var id]:
                swarm.RemoveNode(swarm.View.Nodes.Get(id)!);
                break;
            default:
                refusal = "there is no such command";
                break;
        }

        _ = refusal is null ? 0 : throw new VolumeViolation($"the remedy `swarm {string.Join(' ', command)}` is refused: {refusal}");
    }

    /// <summary>A task that does not wait for a volume waits for a node, or for a node's next report.</summary>
    private void ClearOtherObstacles(SwarmTask task)
    {
        log($"making room for {task.Id}: {task.Status.State} {task.Status.Err}");
        swarm.Hosts.ForEach(host => Bring(host));
        swarm.Hosts.ForEach(host => host.ReportAgain());
        swarm.Hosts.ForEach(host => swarm.SetAvailability(host, NodeAvailability.Active));
    }
}
