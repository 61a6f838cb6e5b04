using SwarmNet.Cli.CommandLine;
using SwarmNet.Compose;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>A checkout, and what its files say beyond their stack.</summary>
/// <param name="Checkout">The checkout.</param>
/// <param name="Origin">What a deployment records about it.</param>
/// <param name="Declared">The swarm's names of all services in the files, also of those whose profiles are not active.</param>
internal sealed record ProjectSource(ICheckout Checkout, ProjectOrigin Origin, IReadOnlySet<string> Declared);

/// <summary>Plans the files and volumes of <c>swarm up</c>, and writes them into the stack's specifications.</summary>
internal sealed class UpPlanner(ProjectPlan plan, StackSpec stack, ProjectSource source)
{
    private readonly ProjectFiles _files = new(plan, stack, source.Checkout);

    public List<Place> Places => _files.Places;

    /// <summary>Returns what the deployment records.</summary>
    /// <param name="mountImageVolumes">Adds the volumes that the images ask for, once the other mounts are known.</param>
    public ProjectRecord Run(Action mountImageVolumes)
    {
        _files.Mount();
        mountImageVolumes();
        var wanted = stack.Services.Select(service => ServiceStorages.Of(StoredSpecs.Of(service), isJob: false)).ToList();
        RefuseRivals(wanted);
        var version = new CheckoutFiles(stack.Folder, source.Checkout);
        if (!plan.Choices.HasOwnMounts)
        {
            new LeftData(plan, wanted, version) { IsDropped = IsDropped, Unneeded = _files.Unneeded }.Decide();
        }

        var predecessors = new Predecessors(plan, wanted, _files.Open);
        _files.PlanVersions(predecessors);
        plan.Notes.RefuseConflicts("Undo the project's change, or make");
        NoteUnknownVolumes();

        // The leader goes on remembering these.
        var remembered = plan.Remembered(wanted).Select(service => service.Name)
            .Where(name => !plan.Swarm.Running.Contains(name) || plan.Choices.Prunes).Select(name => new ServiceStorage { Name = name });
        return new() { Origin = source.Origin, Paths = { predecessors.PathsToRecord() }, Services = { remembered } };
    }

    /// <summary>Other Compose files, such as one with tools, lack the main services without having renamed them.</summary>
    private bool IsDropped(string service) => !source.Declared.Contains(service)
        && (plan.Choices.Prunes || !plan.Swarm.Running.Contains(service) || plan.Swarm.Record.Origin is not { } earlier
            || earlier.SelectionId == source.Origin.SelectionId);

    private void RefuseRivals(List<ServiceStorage> wanted)
    {
        if (!plan.Choices.Prunes && RivalWriters.Find(plan.Running, wanted, (_, other) => !source.Declared.Contains(other)) is { } rivals)
        {
            throw new CliException($"{rivals.Text}\nNothing was deployed. Pass --remove-orphans to remove {rivals.Staying} first. "
                + "If both are meant to run, name the files of both with --file.");
        }
    }

    /// <summary>An earlier release forgot at <c>down</c> which service had which volume.</summary>
    private void NoteUnknownVolumes()
    {
        var volumes = plan.Swarm.Volumes.Where(volume => volume.Value && plan.Swarm.Record.Services.Count == 0)
            .Where(_ => !plan.Choices.IsPartial).Select(volume => volume.Key);
        foreach (var volume in volumes.Except(Places.Select(place => place.Volume)))
        {
            if (ProjectVolumeNames.PathOf(stack.Name, volume) is { } path && plan.ReportOf(volume).IsWritten(""))
            {
                plan.Notes.Sentences.Add($"warning: volume {volume} has the data of {path}, which no service mounts");
            }
        }
    }
}
