using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>Takes a project's files to a plan: it asks the user's questions, builds the images, and drafts files and volumes.</summary>
internal sealed class ProjectPlanner : IProjectRules
{
    private readonly Invocation _invocation;
    private readonly LocalProject _project;
    private readonly ProjectImages _images;
    private readonly bool _isCompose;
    private ProjectSource _source = null!;

    /// <param name="invocation">The command.</param>
    /// <param name="project">Its files.</param>
    /// <param name="isCompose">Whether the command has Compose's defaults.</param>
    public ProjectPlanner(Invocation invocation, LocalProject project, bool isCompose)
    {
        (_invocation, _project, _isCompose) = (invocation, project, isCompose);
        var stack = StackFiles.Checked(invocation, project.Files.ToStack());
        if (invocation.Context.Client.HasDockerLeader)
        {
            throw new CliException("swarm up needs SwarmNet, and the leader is a Docker Engine: see `swarm migrate --help`");
        }

        CheckContainerNames();
        RecordContainerNames(stack);
        JoinedRestarts.Record(project.Services, stack);
        _images = new(invocation, project, isCompose);
        Stack = _images.Choose(stack);
        Choices = project.ChoicesFor(Stack) with
        {
            Prunes = invocation.Flags.IsSet("remove-orphans")
                || (!invocation.Flags.Changed("remove-orphans") && IsOn("COMPOSE_REMOVE_ORPHANS")),
            Settings = isCompose ? project.FilesRead : [],
        };
    }

    public StackSpec Stack { get; }

    public ProjectChoices Choices { get; set; }

    /// <summary>Set by <c>up</c>.</summary>
    public UpChanges? Changes { get; set; }

    /// <summary>Set by <c>project run</c>.</summary>
    public OneOffJob? Job { get; init; }

    /// <summary>That of the latest plan.</summary>
    public ProjectDelivery Delivery { get; private set; } = null!;

    public bool RecreatesNetworks => Changes is not null;

    /// <summary>The command with the flags that a stack's deployment reads.</summary>
    public static Invocation Rollout(Invocation invocation, bool waits) => invocation.Calling(Flags.StackFlags.Rollout,
    [
        $"--detach={!waits}", $"--with-registry-auth={invocation.Flags.IsSet("with-registry-auth")}",
        .. invocation.Flags.Repeat("overtake", "quiet", MixedVolumes.Flag),
    ]);

    /// <summary>Builds the images, and returns how <see cref="Stack"/> is to be planned.</summary>
    public StackRequest Build(TextWriter? buildOutput = null)
    {
        _source = _project.Identify(Stack);

        // The user must not wait for a build only to be asked a question.
        if (Stack.Builds.Count > 0)
        {
            ProjectDraft.AskBeforeBuild(_invocation, Stack, Choices, _source, _project.Model);
        }

        var pulls = _isCompose ? _invocation.Flags.Text("pull") == "always" : _invocation.Flags.IsSet("pull");
        var unnamed = _project.Services.Where(service => service.Value.Image is null).Select(service => _project.ImageOf(service.Key));
        return new(pulls ? "always" : StackRequest.AsCompose, Choices.Prunes, ResetScale: false)
        {
            PruneFlag = IsOn("COMPOSE_IGNORE_ORPHANS") ? null : "--remove-orphans",
            Declared = _source.Declared,
            PrefersManager = _isCompose && !pulls,
            NeverPulls = !_isCompose || _invocation.Flags.Text("pull") == "never",
            ManagerTags = unnamed.Select(ImageName.WithTag).ToHashSet(),
            Built = _images.Build(Stack, buildOutput),
            Project = this,
        };
    }

    public IDelivery Draft(StackSpec stack, Action<string> note) =>
        Delivery = new ProjectDraft(_invocation, stack, Choices, note).Complete(_source, _project.Model);

    public void Amend(StackSpec stack)
    {
        Changes?.Apply(stack);
        Job?.Apply(stack);
    }

    public IEnumerable<string> PortDonors(StackSpec stack, Dictionary<string, ServiceSpec> running, IEnumerable<string> keptOrphans)
    {
        var handovers = PortHandover.Of([.. stack.Services.Select(StoredSpecs.Of)], running.Values.Select(StoredSpecs.Of));

        // The group of a renamed owner would otherwise leave its node, with its data, for one where the port is free.
        var keptOwners = keptOrphans.Where(name => NetworkGroup.IsOwner(running[name]));
        if (handovers.Find(handover => keptOwners.Contains(handover.Donor)) is { } blocked)
        {
            throw new CliException($"port {blocked.Port.PublishedPort} is in use by {blocked.Donor}, which the files no longer have: "
                + "pass --remove-orphans");
        }

        return stack.Services.Select(service => service.Name!).Intersect(handovers.Select(handover => handover.Donor));
    }

    public bool RestartDependants(StackPlan plan) => Changes?.RestartDependants(plan) == true;

    private void CheckContainerNames()
    {
        var names = _project.Files.SelectedServices.GroupBy(key => _project.Services[key].ContainerName);
        if (names.FirstOrDefault(same => same.Key is not null && same.Count() > 1) is { } shared)
        {
            var text = $"container name \"{shared.Key}\" is already in use: give {string.Join(" and ", shared)} a name each";
            _invocation.Error.WriteLine(_isCompose ? throw new CliException(text) : $"warning: {text}");
        }
    }

    private void RecordContainerNames(StackSpec stack)
    {
        var named =
            from declared in _project.Services
            join service in stack.Services on DeployedProject.NameOf(stack.Name, declared.Key) equals service.Name
            let name = declared.Value.ContainerName
            where name is { Length: > 0 }
            select (service.Labels, Name: name);
        foreach (var (labels, name) in named)
        {
            labels![KnownLabels.ContainerName.Name] = name;
        }
    }

    private bool IsOn(string variable) => _isCompose && ProjectVerb.IsOn(_project.Files.GetVariable(variable));
}
