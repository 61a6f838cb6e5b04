using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.StackBackups;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>A deployment leaves a stopped service stopped. One that had only finished runs again if its container changes.</summary>
internal sealed class KeptStops(CliContext context)
{
    private readonly HashSet<string> _finished = [];
    private readonly HashSet<string> _released = [];

    /// <summary>A Docker Engine knows only the stops of operators.</summary>
    public static StoppedServices Ask(CliContext context, string stack) =>
        context.Client.HasDockerLeader ? new() : context.Client.Call(BackupCalls.ListStopped, stack);

    /// <summary>A reset of the scale starts all but the finished services.</summary>
    public void Apply(string stack, ServiceSpec wanted, ServiceSpec? running, bool resetsScale, Action<string> note)
    {
        var name = wanted.Name!;
        if (!SpecParts.IsStopped(running) || _released.Contains(name))
        {
            return;
        }

        var stopped = Ask(context, stack);
        var isFinished = stopped.Finished.Contains(name);
        var starts = stopped.LeftOut.Contains(name) || (resetsScale && !isFinished);
        if (starts || !wanted.Labels!.TryAdd(KnownLabels.Stopped.Name, "true"))
        {
            return;
        }

        if (isFinished)
        {
            _finished.Add(name);
        }
        else if (!stopped.Paused.Contains(name))
        {
            note($"Keeping {name} stopped (--reset-scale starts it)");
        }
    }

    /// <summary>Lets the finished services run that a plan changes, or whose completion is awaited. True if there are any.</summary>
    public bool Release(StackPlan plan, IReadOnlyList<ServiceSpec> wanted)
    {
        var changed = plan.ServiceSteps.Where(step => step.ChangesField("TaskTemplate.ContainerSpec")).Select(step => step.Name);
        var awaited = wanted.Where(service => !SpecParts.IsStopped(service)).SelectMany(AwaitedBy);
        var before = _released.Count;
        changed.Concat(awaited).ToList().ForEach(Start);
        return _released.Count > before;

        void Start(string name)
        {
            if (_finished.Contains(name) && _released.Add(name))
            {
                wanted.Where(service => service.Name == name).SelectMany(AwaitedBy).ToList().ForEach(Start);
            }
        }
    }

    private static IEnumerable<string> AwaitedBy(ServiceSpec service) =>
        from entry in service.Labels!.TryGetValue(Protocol.ServiceDependency.Label, out var text) ? text.Split(',') : []
        let words = entry.Split(':')
        where words is [_, "completed", ..]
        select words[0];
}
