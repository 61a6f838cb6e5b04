using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>One planning of <c>swarm up</c>. Its steps write Compose's meaning of files and data into the specifications.</summary>
/// <param name="invocation">The command.</param>
/// <param name="stack">The files' stack with its images pinned. Its services are changed.</param>
/// <param name="choices">What the user has decided.</param>
/// <param name="note">Tells the user something once.</param>
internal sealed class ProjectDraft(Invocation invocation, StackSpec stack, ProjectChoices choices, Action<string> note)
{
    private readonly ProjectSwarm _swarm = new(
        invocation.Context.Client, stack.Name,
        stack.Services.SelectMany(SpecParts.MountsOf).Where(SpecParts.IsNodeVolume).Select(mount => mount.Source!));

    public Invocation Invocation => invocation;

    public EngineClient Client => invocation.Context.Client;

    public StackSpec Stack => stack;

    public ProjectPlan Plan => field ??= new(_swarm, choices);

    /// <summary>The stack's services as they are, by name.</summary>
    public IReadOnlyDictionary<string, ServiceSpec> Running => _swarm.Specs;

    /// <summary>Copies of the running services that a partial deployment leaves out. They still tie a service to their node.</summary>
    public IEnumerable<ServiceSpec> Unselected => Running.Values.Select(SpecParts.Copy)
        .Where(service => choices.IsPartial && SpecParts.IsOfUp(service) && choices.Declared.Contains(service.Name!))
        .Where(service => service.TaskTemplate?.Placement is not null && stack.Services.All(one => one.Name != service.Name));

    public Action<string> Note => note;

    /// <summary>The images are not built yet. The planning only serves to ask the user's questions early.</summary>
    public bool IsBeforeBuild { get; private init; }

    /// <summary>The volumes that the swarm has on record for this stack, by name, as the leader describes them.</summary>
    public Dictionary<string, FoundVolume> Volumes => _swarm.Homes;

    public static StackBind? BindOf(StackSpec stack, ServiceSpec service, Mount mount) =>
        stack.Binds.FirstOrDefault(bind => mount.Type == "bind" && bind.Service == service.Name && bind.Target == mount.Target);

    /// <summary>A mount of a volume that <c>swarm up</c> makes.</summary>
    public static Mount VolumeMount(StackSpec stack, string name, string target, bool? isReadOnly, VolumeOptions? options)
    {
        options ??= new();
        (options.Labels ??= new Dictionary<string, string>())[StackLabels.Namespace] = stack.Name;
        return name.Length <= ProjectVolumeNames.MaxLength
            ? new() { Type = "volume", Source = name, Target = target, ReadOnly = isReadOnly, VolumeOptions = options }
            : throw new CliException($"the volume for {target} would have a name of more than {ProjectVolumeNames.MaxLength} characters: "
                + "mount a shorter path, or a named volume");
    }

    /// <summary>Throws what a deployment would refuse whatever its images are. It leaves the stack as it is, and prints nothing.</summary>
    public static void AskBeforeBuild(
        Invocation invocation, StackSpec stack, ProjectChoices choices, ProjectSource source, ProjectModel model) =>
        new ProjectDraft(invocation, StackPlanner.Copy(stack), choices, _ => { }) { IsBeforeBuild = true }.Complete(source, model);

    public List<FoundNode> FindNodes(NodesQuestion question) => _swarm.FindNodes(question);

    /// <summary>Changes nothing in the swarm. Returns what must be done before the services are sent.</summary>
    /// <param name="source">The checkout.</param>
    /// <param name="model">The project that the stack was made of.</param>
    public ProjectDelivery Complete(ProjectSource source, ProjectModel model)
    {
        // An image that is pinned by its content comes from another node, which "never" would forbid too.
        foreach (var labels in stack.Services.Select(service => SpecParts.ContainerOf(service).Labels!))
        {
            if (KnownLabels.PullPolicy.TextIn(labels) == "never" && KnownLabels.LocalImage.TextIn(labels) is not null)
            {
                labels.Remove(KnownLabels.PullPolicy.Name);
            }
        }

        ExternalNetworks.Check(stack, () => Client.GetAll<NetworkResponse>("/networks"));
        MemoryVolumes.Anchor(stack, model);
        NetworkGroup.Anchor(stack, Running, choices);
        ProxyGroup.Anchor(stack, note);
        new ProjectInterfaces(this).Label();
        if (!IsBeforeBuild)
        {
            TraefikPorts.Label(this, model);
        }

        StagingGuard.CheckEarly(this);
        var planner = new UpPlanner(Plan, stack, source);
        var imageVolumes = new ImageVolumes(this, model);
        var record = planner.Run(imageVolumes.Mount);
        FolderVolumes.AllowFilling(stack, model, Running);
        new FileModes(model, stack).Plan(Plan, Running, record);
        var groups = ServiceGroup.Of(this);
        groups.ForEach(group => group.Place());
        groups.ForEach(group => FolderVolumes.CheckDevices(this, group));
        record.WantsStandbys = ProjectStandbys.Apply(model.Tree, stack, note);
        StagingGuard.Check(this);
        var existing = new ExistingData(this);
        var uploads = existing.Decide(planner.Places, imageVolumes.Mounted);
        if (Plan.Versions.Count > 0 && !IsBeforeBuild)
        {
            var projects = Client.Call(ProjectCalls.List);
            var neighbours = new NeighbourPaths(stack.Name, stack.Folder, source);
            Plan.Notes.Sentences.AddRange(neighbours.Check(Plan.Versions.Select(one => one.Record), projects));
        }

        Plan.Notes.Lines.ToList().ForEach(note);
        return new(invocation, _swarm, Plan, record)
        {
            Mounts = [.. stack.Services.SelectMany(SpecParts.MountsOf)],
            Configuration = [.. planner.Places.Where(place => place.Content?.IsConfiguration == true).Select(place => place.Path)],
            Data = new(this, existing.Compose, uploads, groups),
        };
    }
}
