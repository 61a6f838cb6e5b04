using System.Text.Json.Nodes;
using Google.Protobuf;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Projects.Verbs;
using SwarmNet.Cli.Commands.StackBackups;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Features.Volumes;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Carries out the part of a <see cref="ProjectPlan"/> that comes before the services change.</summary>
/// <param name="invocation">The command.</param>
/// <param name="swarm">What the plan was made for.</param>
/// <param name="plan">The plan.</param>
/// <param name="record">What the deployment records.</param>
internal sealed class ProjectDelivery(Invocation invocation, ProjectSwarm swarm, ProjectPlan plan, ProjectRecord record) : IDelivery
{
    private readonly EngineClient _client = invocation.Context.Client;

    /// <summary>The mounts of the version, whose labels and options a copied volume gets. Without one, it gets its source's.</summary>
    public List<Docker.DotNet.Models.Mount> Mounts { get; init; } = [];

    /// <summary>The data that the user has on this machine; null for a rollback.</summary>
    public LocalData? Data { get; init; }

    /// <summary>The writable paths that look like configuration.</summary>
    public List<string> Configuration { get; init; } = [];

    public bool CopiesVolumes => plan.Carries.Count + plan.Renewed.Count > 0;

    /// <summary>Throws if a volume cannot take its copy. Without a copy's ID, the leader only checks the role and the target.</summary>
    public void CheckCopies() => plan.Carries.ForEach(carry => _client.Post(VolumeTransferCommands.ImportPath(carry.To, NodeOf(carry))));

    public void Prepare()
    {
        CheckCopies();
        foreach (var version in plan.Versions.Where(version => version.Manifest is not null).DistinctBy(version => version.Record.Digest))
        {
            var files = FileSet.Of(swarm.Stack, version.Record);
            if (!swarm.IsInUse(files) || !swarm.Has(files))
            {
                Send(version, files);
            }
        }

        Data?.Upload();
    }

    public DeploymentAnswer Commit(CommitRequest request, StackTurn turn, IEnumerable<string> networkUsers)
    {
        List<string> users =
            [.. plan.Carries.SelectMany(carry => carry.Users).Union(plan.Renewed.Where(swarm.Running.Contains)).Union(networkUsers)];
        request = request with { Project = new(swarm.Basis, record, users) };
        return CopiesVolumes || users.Count > 0 ? CommitInPause(request, users, turn) : turn.Commit(request);
    }

    private DeploymentAnswer CommitInPause(CommitRequest request, List<string> users, StackTurn turn)
    {
        using var interruption = new Interruption(invocation.Context);
        var paused = new PausedServices(invocation.Context, swarm.Stack, "deployment", interruption);
        DeploymentAnswer answer = null!;
        paused.Run(() => new() { Services = users, Volumes = plan.Carries.ConvertAll(carry => carry.From) }, () =>
        {
            interruption.Allow(() => plan.Carries.ForEach(Copy));
            if (plan.Renewed.Count > 0)
            {
                AnonymousVolumes.ResetOf(invocation.Context, swarm.Stack, plan.Renewed).Run();
            }

            answer = turn.Commit(request with { Pause = paused.Lease.Id });
        });
        foreach (var name in paused.Names.Except(answer.Steps.Select(step => step.Name)))
        {
            invocation.Error.WriteLine($"warning: {name} stays stopped, because it has the old volume and is not of this version");
        }

        return answer;
    }

    private void Send(PathVersion version, FileSet files)
    {
        if (version.Root != "")
        {
            var bytes = version.Manifest!.Entries.Where(entry => !version.Borrowed.Contains(entry.Path)).Sum(entry => entry.SizeBytes);
            Say($"Sending {version.Record.Path}" + (bytes > 0 ? $" ({Humanize.Size(bytes)})" : ""));
        }

        using var archive = new ArchiveContent(version.Write);
        var route = StackTurn.PathOf(swarm.Stack, $"files/{files.Digest}?size={files.SizeBytes}&basis={version.Basis?.Pin}");
        _client.Send(HttpMethod.Put, route, archive).Dispose();
    }

    private string NodeOf(VolumeCarry carry) => _client.Get($"/swarmnet/cluster/volumes/{carry.From}").Text("NodeID");

    private void Copy(VolumeCarry carry)
    {
        Say($"Copying volume {carry.From} to {carry.To}");
        var node = NodeOf(carry);
        var layout = (IsOfPath(carry.From), IsOfPath(carry.To)) switch
        {
            (false, true) => "path",
            (true, false) => "plain",
            _ => "",
        };
        var like = Query.Escape(Likeness(carry, node).ToJsonString());
        var copy = _client.Post(
            $"/swarmnet/nodes/{node}/api/swarmnet/volumes/{carry.To}/clone?from={carry.From}&layout={layout}&like={like}");
        VolumeTransferCommands.Install(invocation, carry.To, node, copy.Text("ID"));

        bool IsOfPath(string volume) => ProjectVolumeNames.PathOf(swarm.Stack, volume) is not null;
    }

    private JsonObject Likeness(VolumeCarry carry, string node) =>
        Mounts.Find(mount => mount.Source == carry.To)?.VolumeOptions is { } options
        ? new JsonObject().With("Labels", options.Labels?.ToList() ?? []).With("Options", options.DriverConfig?.Options?.ToList() ?? [])
        : _client.Get($"/swarmnet/nodes/{node}/api/volumes/{carry.From}").ToNode();

    private void Say(string line)
    {
        invocation.Out.WriteLine(line);
        invocation.Context.Flush();
    }
}
