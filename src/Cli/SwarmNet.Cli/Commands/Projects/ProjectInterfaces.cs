using SwarmNet.Cli.Specs;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Writes each service's <see cref="Eth0Choice"/> into its specification, and removes what earlier nodes cannot do.</summary>
internal sealed class ProjectInterfaces(ProjectDraft draft)
{
    private List<Json> Nodes => field ??= draft.Client.Get("/nodes").Items();

    public void Label()
    {
        foreach (var service in draft.Stack.Services)
        {
            var running = draft.Running.GetValueOrDefault(service.Name!) is { } spec ? StoredSpecs.Of(spec) : null;
            var removed = draft.Plan.Swarm.Record.Services.FirstOrDefault(known => known.Name == service.Name);

            // The leader orders a task's networks, and its node places the egress.
            var choice = Eth0Choice.For(StoredSpecs.Of(service), running, removed, role => EarlierNodes(role != Eth0Role.Egress));
            if (choice.Label is not null)
            {
                ProjectDraft.ContainerOf(service).Labels![KnownLabels.Eth0.Name] = choice.Label;
            }

            if (choice.Note is not null)
            {
                draft.Note(choice.Note);
            }

            DropUnknownDomain(service.Name!, ProjectDraft.ContainerOf(service).Labels!, running);
        }
    }

    /// <summary>Earlier releases deployed such a service with a warning, and it must not wait for their nodes now.</summary>
    private void DropUnknownDomain(string service, IDictionary<string, string> labels, ServiceSpec? running)
    {
        var isNew = labels.ContainsKey(KnownLabels.DomainName.Name) && KnownLabels.DomainName.TextIn(running?.Task.Container.Labels) is null;
        if (isNew && EarlierNodes(onlyManagers: false) is [_, ..] earlier)
        {
            labels.Remove(KnownLabels.DomainName.Name);
            draft.Note($"warning: the domainname of {service} is ignored: it needs a newer SwarmNet on {string.Join(", ", earlier)}");
        }
    }

    /// <summary>Leaves out the nodes that run no project's tasks at all, such as Docker Engines.</summary>
    private List<string> EarlierNodes(bool onlyManagers) =>
    [
        .. from node in Nodes
           where node.Number("SwarmNet", "FeatureLevel") is >= FeatureLevel.ComposeProjects and < FeatureLevel.Interfaces
           where !onlyManagers || node.At("ManagerStatus").Exists
           select node.Text("Description", "Hostname"),
    ];
}
