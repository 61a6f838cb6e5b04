using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Volumes;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Projects;

/// <summary>The swarm's part of <c>swarm up</c>: a project's files on the nodes, and its services with their data.</summary>
internal sealed class ProjectsFeature : ExplainingFeature
{
    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("project-");

    public override IEnumerable<INodePart> NodeParts(NodeHost host) =>
        FileSetStore.Of(host) is { } files && host.Volumes is { } volumes
            ? [new ProjectNode(host, files, volumes, TimeProvider.System)]
            : [];

    public override void Prepare(ServiceSpec spec)
    {
        if (FileSetLabel.Parse("", spec.Task?.Container?.Labels) is null)
        {
            throw new FormatException(
                $"the label {KnownLabels.ProjectFiles} is malformed, or has more than {FileSetLabel.MaxEntries} entries: "
                + "deploy with swarm up");
        }
    }

    /// <summary>Another client would mount a host's folder or an anonymous volume in the place of a volume of <c>swarm up</c>.</summary>
    public override void Check(StoreView view, ServiceSpec spec)
    {
        if (GroupOf(spec.Annotations) is not null || StackOf(spec.Annotations) is not { } stack)
        {
            return;
        }

        var (name, prefix) = (spec.Annotations.Name, ProjectVolumeNames.PrefixOf(stack));
        var mounted = view.Services.FindByName(name)?.Spec is { } stored ? VolumeUse.NamesOf(stored) : [];
        var written = VolumeCopy.Where(view, volume => !volume.IsReleased && volume.Name.StartsWith(prefix, StringComparison.Ordinal))
            .Where(copy => copy.Volume.Users.Any(slot => VolumeUse.IsSlotOf(slot, name))).Select(copy => copy.Name);
        var dropped = mounted.Where(volume => volume.StartsWith(prefix, StringComparison.Ordinal)).Union(written)
            .Except(VolumeUse.NamesOf(spec)).ToList();
        if (dropped.Count > 0)
        {
            throw Refuse.Invalid($"swarm up keeps the data of {name} in volume {Wording.List(dropped)}, and this specification would start "
                + "without it: deploy with swarm up, or remove the stack and that volume first");
        }
    }

    /// <summary>Asked only for a task whose own volumes exist nowhere yet.</summary>
    public override TaskRoute? Route(StoreView view, SwarmTask task)
    {
        if (task.NodeId.Length > 0 || GroupOf(task.ServiceAnnotations) is not { } group || VolumeUse.Of(task).Count == 0
            || view.Services.Get(task.ServiceId)?.Spec is not { } spec || !VolumePolicy.Of(view, spec).Stays)
        {
            return null;
        }

        return WithGroup(view, task, group) ?? (DataNode.For(view, spec) is { } node ? new([node.Id], IsRequired: false) : null);
    }

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now) =>
        StandbyGap(view, service.Spec) is var (text, remedy)
            ? [new(service.Spec.Annotations.Name, text, remedy) { IsNote = true }]
            : [];

    public override IEnumerable<Finding> Examine(StoreView view, DateTimeOffset now) =>
        view.Services.All.SelectMany(service => Explain(view, service, now))
            .Select(gap => new Finding(Finding.Warning, "volumes", "", $"service {gap.Subject} {gap.Text}", gap.Remedy));

    /// <summary>The task makes its volumes where its group runs, because some other service needs them together with those.</summary>
    private static TaskRoute? WithGroup(StoreView view, SwarmTask task, string group)
    {
        if (VolumeUse.Of(task).TrueForAll(use => use.IsPerSlot))
        {
            return null;
        }

        var member = view.Services.All
            .Where(service => GroupOf(service.Spec.Annotations) == group && VolumePolicy.Of(view, service.Spec).Stays)
            .SelectMany(service => view.TasksOfService(service.Id))
            .FirstOrDefault(other => other.IsRunnable() && view.Nodes.Get(other.NodeId) is { } node && Filter.IsReady(node));
        return member is null
            ? null
            : new([member.NodeId], IsRequired: true, $"waiting for {Wording.NodeName(view, member.NodeId)}, where its data must be");
    }

    private static string? GroupOf(Annotations? service) => KnownLabels.ProjectGroup.TextIn(service?.Labels);

    private static string? StackOf(Annotations service) => service.Labels.GetValueOrDefault(StoreView.StackLabel);

    /// <summary>Null also if the service's project does not ask for standby copies.</summary>
    private static (string Text, string Remedy)? StandbyGap(StoreView view, ServiceSpec spec) =>
        ServiceStates.ProjectOf(spec.Annotations) is { } name && DeploymentRecords.Of(view, name) is [.., { Project.WantsStandbys: true }]
            ? StandbyCover.Gap(
                spec, view.Services.All.Select(other => other.Spec).Where(other => ServiceStates.ProjectOf(other.Annotations) == name))
            : null;
}
