using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Writes each service's <see cref="Eth0Choice"/> into its specification.</summary>
internal sealed class ProjectInterfaces(ProjectDraft draft)
{
    public void Label()
    {
        foreach (var service in draft.Stack.Services)
        {
            var running = draft.Running.GetValueOrDefault(service.Name!) is { } spec ? StoredSpecs.Of(spec) : null;
            var removed = draft.Plan.Swarm.Record.Services.FirstOrDefault(known => known.Name == service.Name);
            var choice = Eth0Choice.For(StoredSpecs.Of(service), running, removed);
            if (choice.Label is not null)
            {
                SpecParts.ContainerOf(service).Labels![KnownLabels.Eth0.Name] = choice.Label;
            }

            if (choice.Note is not null)
            {
                draft.Note(choice.Note);
            }
        }
    }
}
