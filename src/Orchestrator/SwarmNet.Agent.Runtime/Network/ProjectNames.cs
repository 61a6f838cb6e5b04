using Google.Protobuf;
using SwarmNet.Engine.Names;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network;

/// <summary>What the names on one network mean within each project of <c>swarm up</c>. No IO.</summary>
internal sealed class ProjectNames
{
    private const int MaxNames = 8192;
    private const string Tasks = "tasks.";

    private NameList? _told;
    private List<OwnName> _remembered = [];
    private List<OwnName> _inForce = [];

    /// <summary>The entries for the resolver's table. It is the same object until a manager tells other names.</summary>
    public ByteString[] Entries { get; private set; } = [];

    /// <summary>The project whose names a task resolves first; empty for none. A one-off command has those of its service.</summary>
    public static string ProjectOf(SwarmTask task) => task.ServiceAnnotations?.Labels is { } labels
        && (KnownLabels.ProjectGroup.TextIn(labels) ?? KnownLabels.OneOffOf.TextIn(labels)) is not null
            ? labels.GetValueOrDefault(ReplicaNames.StackLabel, "")
            : "";

    public IEnumerable<string> Of(string project) => _inForce.Where(own => own.Project == project).Select(own => own.Name);

    /// <param name="told">A list of <see cref="AssignmentsMessage.ProjectNames"/>; null if none was sent, as by Docker's manager.</param>
    public void Update(NameList? told)
    {
        if (ReferenceEquals(told, _told))
        {
            return;
        }

        _told = told;
        List<OwnName> current = [.. (told?.Names ?? []).SelectMany(Parse).Take(MaxNames)];
        var ofSlots = current.Where(own => own.IsOfSlot).Select(own => (own.Project, own.Name)).ToHashSet();
        current.RemoveAll(own => !own.IsOfSlot && ofSlots.Contains((own.Project, own.Name)));
        var names = current.Select(own => (own.Project, own.Name)).ToHashSet();
        var withdrawn = told is null ? [] : _remembered.Where(own => !names.Contains((own.Project, own.Name))).Take(MaxNames).ToList();
        _remembered = [.. current, .. withdrawn];

        // The tasks of a project that was taken down run until their grace period ends, and must not reach another project meanwhile.
        var present = current.Select(own => own.Project).ToHashSet();
        _inForce = [.. current, .. withdrawn.Where(own => !present.Contains(own.Project))];
        Entries = [.. _inForce.Select(own => new ProjectScope(own.Project).EntryOf(own.Name, own.Target)).Where(entry => !entry.IsEmpty)];
    }

    private static OwnName[] Parse(string text) => text.Split(' ', 3) switch
    {
        [var name, var target, var project] when target.StartsWith(Tasks, StringComparison.Ordinal) =>
            [new(project, name, target), new(project, name, StartingEndpoints.NameOf(target[Tasks.Length..]))],
        [var name, var target, var project] when target.Contains('.', StringComparison.Ordinal) =>
            [new(project, name, target, IsOfSlot: true)],
        [var name, var target, var project] => [new(project, name, target), new(project, Tasks + name, Tasks + target)],
        _ => [],
    };

    private sealed record OwnName(string Project, string Name, string Target, bool IsOfSlot = false);
}
