using Google.Protobuf;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Projects.Verbs;
using SwarmNet.Cli.Commands.StackBackups;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Features.Volumes;
using SwarmNet.Cli.Formatting;
using SwarmNet.EngineApi;
using SwarmNet.Features;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes;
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
    public void CheckCopies() => plan.Carries.ForEach(carry => _client.Call(VolumeCalls.Import, new(carry.To, NodeOf(carry))));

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

    public CommitAnswer Commit(CommitRequest request, StackTurn turn, IEnumerable<string> networkUsers)
    {
        List<string> users =
            [.. plan.Carries.SelectMany(carry => carry.Users).Union(plan.Renewed.Where(swarm.Running.Contains)).Union(networkUsers)];
        request = request with { Basis = (ulong)swarm.Basis, Project = record.ToByteArray(), RecreateServices = users };
        return CopiesVolumes || users.Count > 0 ? CommitInPause(request, users, turn) : turn.Commit(request);
    }

    private CommitAnswer CommitInPause(CommitRequest request, List<string> users, StackTurn turn)
    {
        using var interruption = new Interruption(invocation.Context);
        var paused = new PausedServices(invocation.Context, swarm.Stack, "deployment", interruption);
        CommitAnswer answer = null!;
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
        _client.Upload(ProjectCalls.UploadFiles, new(swarm.Stack, files.Digest, $"{files.SizeBytes}", version.Basis?.Pin ?? ""), archive);
    }

    private string NodeOf(VolumeCarry carry) => _client.Call(VolumeCalls.Locate, carry.From).NodeID;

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
        var copy = _client.Call(TransferCalls.Clone, new(carry.To, carry.From, layout, Likeness(carry, node)), new CallOptions(node));
        VolumeTransferCommands.Install(invocation, carry.To, node, copy.ID);

        bool IsOfPath(string volume) => ProjectVolumeNames.PathOf(swarm.Stack, volume) is not null;
    }

    private VolumeSettings Likeness(VolumeCarry carry, string node)
    {
        if (Mounts.Find(mount => mount.Source == carry.To)?.VolumeOptions is { } options)
        {
            return new() { Labels = options.Labels?.ToDictionary(), Options = options.DriverConfig?.Options?.ToDictionary() };
        }

        return FeatureJson.Wire.Read<VolumeSettings>(_client.GetBytes(ClusterCalls.AtNode(node, $"/volumes/{carry.From}")));
    }

    private void Say(string line)
    {
        invocation.Out.WriteLine(line);
        invocation.Context.Flush();
    }
}
