using System.Net;
using SwarmNet.Engine.Networks;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Agent.Network;

/// <summary>Compares what tasks are told of services with what the tables say of them. Takes the gate.</summary>
internal sealed class NameExamination(NetworkGate gate, OverlayNetworks overlays, TaskSandboxes sandboxes)
{
    /// <summary>Tasks that are asked at a time: a resolver that is silent costs seconds.</summary>
    private const int NameExaminations = 16;

    public async Task<IEnumerable<NetworkFinding>> RunAsync(CancellationToken cancellationToken)
    {
        List<string> taskIds = [];
        await gate.RunAsync(() => taskIds.AddRange(sandboxes.All.Select(s => s.TaskId)), cancellationToken).ConfigureAwait(false);
        var findings = new List<NetworkFinding>[taskIds.Count];
        await Parallel.ForAsync(
            0,
            taskIds.Count,
            new ParallelOptions { MaxDegreeOfParallelism = NameExaminations, CancellationToken = cancellationToken },
            async (i, token) => findings[i] = await RunAsync(taskIds[i], token).ConfigureAwait(false)).ConfigureAwait(false);
        return findings.SelectMany(f => f);
    }

    /// <summary>Asks without the gate, which tasks that start or stop wait for; of a name whose addresses changed meanwhile either answer may be right.</summary>
    private async Task<List<NetworkFinding>> RunAsync(string taskId, CancellationToken cancellationToken)
    {
        SandboxState? sandbox = null;
        Dictionary<string, List<IPAddress>> before = [], after = [];
        await gate.RunAsync(() => before = ServicesOf(taskId, out sandbox), cancellationToken).ConfigureAwait(false);
        if (before.Count == 0)
        {
            return [];
        }

        string[] names = [.. before.Keys];
        Random.Shared.Shuffle(names);
        List<(string Name, List<IPAddress>? Addresses)> answers;
        try
        {
            answers = await NameQuestions.AskAsync(sandbox!.Namespace, ContainerResolver.Address, [.. names.Take(NameQuestions.MaxNames)]).ConfigureAwait(false);
        }
        catch (ObjectDisposedException)
        {
            // The task has ended.
            return [];
        }

        await gate.RunAsync(() => after = ServicesOf(taskId, out _), cancellationToken).ConfigureAwait(false);
        var scope = $"task {sandbox.Name}";
        var findings = new List<NetworkFinding>();
        foreach (var (name, addresses) in answers.OrderBy(a => a.Name, StringComparer.Ordinal))
        {
            if (addresses is null && after.Count > 0)
            {
                findings.Add(new NetworkFinding(scope, new Repair("resolver", $"does not answer at {ContainerResolver.Address}"), false));
            }
            else if (addresses is not null && after.TryGetValue(name, out var wanted) && wanted.SequenceEqual(before[name])
                && NameQuestions.DifferenceOf(wanted, addresses) is { } difference)
            {
                findings.Add(new NetworkFinding(scope, new Repair($"name {name}", difference), false));
            }
        }

        return findings;
    }

    /// <summary>
    /// Services that a task's resolver knows, and their addresses on the first network that has any. Empty for a task that is gone.
    /// </summary>
    private Dictionary<string, List<IPAddress>> ServicesOf(string taskId, out SandboxState? sandbox)
    {
        var services = new Dictionary<string, List<IPAddress>>(StringComparer.OrdinalIgnoreCase);
        if (!sandboxes.TryGet(taskId, out sandbox))
        {
            return services;
        }

        var networks = overlays.InLookupOrder(sandbox.NetworkIds).Select(n => n.Records.Names.Names).ToList();
        foreach (var (name, _) in networks.SelectMany(names => names.Where(n => names.ContainsKey("tasks." + n.Key))))
        {
            var found = networks.Select(names => names.GetValueOrDefault(name)).FirstOrDefault(addresses => addresses?.Count > 0);
            if (NameQuestions.IsServiceName(name) && found is { Count: <= NameQuestions.MaxAddresses } addresses)
            {
                services[name] = addresses;
            }
        }

        // A project's own name stands for a service's full name, which is examined in its place.
        var project = sandbox.Project;
        foreach (var name in overlays.InLookupOrder(sandbox.NetworkIds).SelectMany(network => network.Told.Projects.Of(project)))
        {
            services.Remove(name);
        }

        return services;
    }
}
