namespace SwarmNet.Features.Deployments;

/// <summary>What a deployment or a rollback asks of a stack's services. Its networks, secrets and configs exist already.</summary>
/// <param name="Services">Each after those that it depends on.</param>
/// <param name="Removals">The names of the services to remove.</param>
internal sealed record DeploymentOrder(IReadOnlyList<ServiceOrder> Services, IReadOnlyList<string> Removals)
{
    /// <summary>For a rollback, the number of the deployment that it returns to; otherwise 0.</summary>
    public ulong RollbackTo { get; init; }

    /// <summary>Set if the services only get a new version of this secret or config.</summary>
    public FileRotation? Rotation { get; init; }

    /// <summary>Set by <c>swarm up</c>, and by a rollback to one of its deployments.</summary>
    public ProjectRecord? Project { get; init; }

    /// <summary>The number of the latest deployment when the client planned <see cref="Project"/>; null if it did not.</summary>
    public ulong? Basis { get; init; }

    /// <summary>
    /// The services whose data has been copied to another volume. They are removed and created again, because an update that waits or
    /// fails would start the earlier version on the old volume.
    /// </summary>
    public IReadOnlyList<string> Recreated { get; init; } = [];

    /// <summary>The networks that are removed and created again with these options. Their services are <see cref="Recreated"/>.</summary>
    public IReadOnlyList<NetworkSpec> RecreatedNetworks { get; init; } = [];

    /// <summary>The client will say when it has seen the rollback end.</summary>
    public bool IsUnconfirmed { get; init; }

    /// <summary>The ID of the client's pause, which must be intact, and ends with the deployment.</summary>
    public string? Pause { get; init; }

    /// <summary>For a restore, when its archive was made.</summary>
    public Google.Protobuf.WellKnownTypes.Timestamp? RestoredFrom { get; init; }

    /// <summary>The stopped services of a restore that had finished.</summary>
    public IReadOnlyList<string> Finished { get; init; } = [];

    /// <summary>What the user should know about it.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];
}

/// <summary>One service of a <see cref="DeploymentOrder"/>.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Version">The version that the plan has seen; 0 for a service that is to be created.</param>
/// <param name="Spec">Its new specification; null if it stays as it is.</param>
internal sealed record ServiceOrder(string Name, ulong Version, ServiceSpec? Spec);

/// <summary>What a deployment has stored.</summary>
/// <param name="Record">A new record, or the latest one if nothing has changed.</param>
/// <param name="Steps">For each service its name, its ID, and <c>create</c>, <c>update</c>, <c>remove</c> or <c>none</c>.</param>
/// <param name="Notes">What the user should know.</param>
/// <param name="RollbackTo">As in the order.</param>
internal sealed record DeploymentResult(
    DeploymentRecord Record, List<(string Name, string Id, string Action)> Steps, List<string> Notes, ulong RollbackTo);
