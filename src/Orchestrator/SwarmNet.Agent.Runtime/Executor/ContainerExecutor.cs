using SwarmNet.Agent.Executor.Sidecars;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Executor;

/// <summary>Runs tasks as containers of an engine, on the networks that <see cref="INodeNetwork"/> makes for them.</summary>
public sealed class ContainerExecutor : IExecutor, IAsyncDisposable
{
    /// <summary>Makes the executor.</summary>
    /// <param name="options">What this node is.</param>
    /// <param name="engine">Runs the containers; may have others beside.</param>
    /// <param name="network">Network of this node.</param>
    /// <param name="time">Clock; the system's when null.</param>
    public ContainerExecutor(ContainerExecutorOptions options, IOwnedContainers engine, INodeNetwork network, TimeProvider? time = null)
    {
        (Options, Engine, Network, Time) = (options, engine, network, time ?? TimeProvider.System);
        Dependencies = new DependencyFiles(options.RunFolder);
        SharedNetworks = new SharedNetworks(engine, Time);
    }

    /// <summary>People's containers on the swarm's networks; null on a node that has none.</summary>
    public NetworkAttachments? Attachments { get; init; }

    /// <summary>The node leaves its swarm, or its host is being shut down: it says so when it describes itself, and somebody waits for its tasks' end.</summary>
    public bool IsGoing { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>An address that the node needs and its host no longer has, for its description; empty when there is none.</summary>
    public string MissingAddress { get; set; } = "";

    /// <summary>Why the state folder cannot be written, for the node's description; empty when it can.</summary>
    public string DiskProblem { get; set; } = "";

    internal ContainerExecutorOptions Options { get; }

    internal IOwnedContainers Engine { get; }

    internal INodeNetwork Network { get; }

    internal DependencyFiles Dependencies { get; }

    internal SharedNetworks SharedNetworks { get; }

    internal TimeProvider Time { get; }

    /// <inheritdoc />
    public NodeDescription Describe()
    {
        var description = new NodeDescription
        {
            Hostname = Options.Hostname ?? Environment.MachineName,
            GrantsHostAccess = true,
            AnswersProbes = Options.AnswersProbes,
            IsShuttingDown = IsGoing,
            MissingAddress = MissingAddress,
            DiskProblem = DiskProblem,
            ScopesPorts = true,
            HasOwnEngine = Engine is ContainerEngine,
            FeatureLevel = FeatureLevel.Current,
            DaemonVersion = Options.DaemonVersion,
            Routes = { Options.Routes() },
            Platform = new Platform { Architecture = Platforms.MachineArchitecture, Os = "linux" },
            Resources = new Resources { NanoCpus = Environment.ProcessorCount * 1_000_000_000L, MemoryBytes = MemoryBytes() },
            Engine = new EngineDescription { EngineVersion = Options.EngineVersion, Labels = { (IDictionary<string, string>)new Dictionary<string, string>(Options.Labels()) } },
        };
        description.Resources.Generic.AddRange(Options.GenericResources);
        description.Engine.Plugins.Add(Options.CurrentPlugins?.Invoke() ?? Options.Plugins);
        return description;
    }

    /// <inheritdoc />
    public ITaskController CreateController(SwarmTask task, IDependencies dependencies) =>
        Options.OtherController?.Invoke(task) ?? task.Spec?.RuntimeCase switch
        {
            TaskSpec.RuntimeOneofCase.Container when NetworkSharing.OwnerOf(task.Spec.Container) is not null =>
                new JoinedController(this, task, dependencies),
            TaskSpec.RuntimeOneofCase.Container => new ContainerController(this, task, dependencies),
            TaskSpec.RuntimeOneofCase.Attachment when Attachments is not null => new AttachmentController(Attachments, task),
            _ => throw new TaskException("the task is not a container, and this node runs nothing else"),
        };

    /// <inheritdoc />
    public async Task RemoveLeftoversAsync(IReadOnlySet<string> taskIds, CancellationToken cancellationToken)
    {
        var leftovers = Engine.List().Where(c => c.Config.Owner.Length > 0 && !taskIds.Contains(c.Config.Owner));
        await StartupCleanup.WaitAsync(leftovers.Select(c => (c.Id, RemoveAsync(c))), Time, Options.Logger, cancellationToken);
        Dependencies.RemoveOthers(taskIds);

        async Task RemoveAsync(ContainerRecord container)
        {
            await Engine.RemoveAsync(container.Id, force: true, cancellationToken);
            await Network.RemoveSandboxAsync(container.Config.Owner, cancellationToken);
        }
    }

    /// <inheritdoc />
    public Task StopLeftoversAsync(IReadOnlySet<string> taskIds, CancellationToken cancellationToken) => StartupCleanup.WaitAsync(
        Engine.List().Where(c => c.IsRunning && c.Config.Owner.Length > 0 && !taskIds.Contains(c.Config.Owner))
            .Select(c => (c.Id, Engine.StopAsync(c.Id, null, cancellationToken))),
        Time,
        Options.Logger,
        cancellationToken);

    /// <summary>Lets go of the secrets' folder; containers go on running.</summary>
    public ValueTask DisposeAsync()
    {
        Dependencies.Close();
        return ValueTask.CompletedTask;
    }

    /// <summary>The id of a task's image, which is pulled where it is missing.</summary>
    internal async Task<string> ImageAsync(SwarmTask task, CancellationToken cancellationToken)
    {
        try
        {
            return await PullOrTakeAsync(task, cancellationToken);
        }
        catch (ImageException e)
        {
            var missing = $"No such image: {ImageReference.Familiar(task.Spec.Container.Image)}";
            throw new TaskException(e.Message.StartsWith(missing, StringComparison.Ordinal) ? e.Message : $"{missing}: {e.Message}");
        }
    }

    /// <summary>Ends the warning about a task's image, if there was one.</summary>
    internal void ForgetImage(string taskId) => Options.Problems?.Set($"image:{taskId}");

    // A registry that says it has no such tag is believed: it may have been withdrawn. A digest is what the service has asked for.
    private async Task<string> PullOrTakeAsync(SwarmTask task, CancellationToken cancellationToken)
    {
        var (image, policy) = (task.Spec.Container.Image, PullPolicyLabel.Of(task.Spec.Container));
        var (isPinned, isLocal) = (ImageSharing.IsPinned(image), LocalImage.Of(task.Spec.Container) is not null);
        try
        {
            var auth = task.Spec.Container.PullOptions?.RegistryAuth ?? "";
            return await Engine.EnsureImageAsync(image, auth, isLocal ? PullPolicy.Never : policy, cancellationToken);
        }
        catch (ImageException e) when (policy == PullPolicy.Always && !isPinned)
        {
            // Only the registry knows what a tag means now.
            throw new TaskException($"the image {ImageReference.Familiar(image)} could not be pulled, "
                + $"which {PullPolicyLabel.Name}=always requires: {e.Message}");
        }
        catch (ImageException registry) when (policy != PullPolicy.Never && Options.ImageFallback is { } fallback
            && ImageReference.TryParse(image, out _, out _) && registry.Error != ImageError.NoSpace
            && (isPinned || !registry.IsKnownAbsent))
        {
            try
            {
                var id = await fallback(task, cancellationToken);
                if (!isLocal && registry.IsKnownAbsent)
                {
                    WarnOfDeletedImage(task);
                }

                return id;
            }
            catch (ImageException nodes) when (!isLocal)
            {
                throw new ImageException(registry.Error, $"{registry.Message}; {nodes.Message}", nodes);
            }
        }
    }

    private void WarnOfDeletedImage(SwarmTask task) => Options.Problems?.Set($"image:{task.Id}", new NodeProblem
    {
        Kind = NodeProblem.Types.Area.Container,
        Subject = $"task {Protocol.Templates.TaskTemplate.NameOf(task)}",
        Text = $"the registry no longer has the image {task.Spec.Container.Image}, so it came from another node",
        Remedy = "push the image again, or update the service to one that the registry has",
        ServiceIds = { task.ServiceId },
        IsWarning = true,
    });

    private static long MemoryBytes()
    {
        var line = File.ReadLines("/proc/meminfo").First(l => l.StartsWith("MemTotal:", StringComparison.Ordinal));
        return long.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1]) * 1024;
    }
}
