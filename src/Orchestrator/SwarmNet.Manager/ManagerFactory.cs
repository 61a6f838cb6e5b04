using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Ca;
using SwarmNet.Linux;
using SwarmNet.Manager.AtRest;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Raft;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using SwarmNet.Raft;

namespace SwarmNet.Manager;

/// <summary>The ways to get a running <see cref="SwarmManager"/>: a new swarm, a state folder, or a promotion.</summary>
public static partial class ManagerFactory
{
    private static readonly TimeSpan s_openTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Makes a new swarm with this node as its only manager. What was begun before in the folder and never finished is thrown away;
    /// when it fails, nothing is left behind. Throws <see cref="Control.ControlException"/> for options that no swarm can have, and
    /// <see cref="InvalidOperationException"/> when the folder holds a manager already.
    /// </summary>
    public static async Task<SwarmManager> BootstrapAsync(SwarmManagerOptions options, CancellationToken cancellationToken)
    {
        ClusterBootstrap.Check(options);
        RequireNoManager(options);
        return await CreateAsync(options, () => MakeAsync(options, cancellationToken), cancellationToken);
    }

    /// <summary>
    /// Opens the manager that the folder holds. The store of a swarm's only manager is complete, and can be written, when this returns; one of
    /// several has what it knew. Throws <see cref="ManagerLockedException"/> when it needs its unlock key, <see cref="InvalidDataException"/> or
    /// <see cref="RaftStorageException"/> with a sentence when the folder cannot be used.
    /// </summary>
    public static async Task<SwarmManager> OpenAsync(SwarmManagerOptions options, CancellationToken cancellationToken)
    {
        var identity = ManagerIdentity.Load(options.StateDirectory);
        var keys = KeyFile.Load(options.StateDirectory, options.UnlockKey);
        if (!ManagerFolder.HasLog(options.StateDirectory))
        {
            identity = Renewed(options, identity, "missing");
        }

        SwarmManager manager;
        try
        {
            manager = await OpenAsync(options, identity, keys, options.Security, cancellationToken);
        }
        catch (RaftDamagedException damage) when (!options.ForceNewCluster && KnowsOthers(identity))
        {
            LogDamaged(options.LoggerFactory?.CreateLogger<SwarmManager>() ?? NullLogger<SwarmManager>.Instance, damage.Message);
            manager = await OpenAsync(options, Renewed(options, identity, "damaged"), keys, options.Security, cancellationToken);
        }

        if (manager.RaftStatus.Role == RaftRole.Leader)
        {
            // A disk that is full keeps it from writing, but not from reading.
            await Task.WhenAny(manager.Leadership.Begun, Task.Delay(s_openTimeout, options.TimeProvider, cancellationToken));
        }

        return manager;
    }

    /// <summary>
    /// Starts a manager on a node that has been a worker, or is new: it has nothing yet, and waits to be taken in by the others
    /// (<see cref="SwarmManager.ListenAsync"/>, then <see cref="ManagerMembership.JoinAsync"/>). Begun again, it goes on.
    /// Needs <see cref="SwarmManagerOptions.Security"/>.
    /// </summary>
    public static async Task<SwarmManager> StartNewcomerAsync(SwarmManagerOptions options, CancellationToken cancellationToken)
    {
        var security = options.Security ?? throw new ArgumentException("A newcomer has its certificate already.", nameof(options));
        Directory.CreateDirectory(options.StateDirectory);
        if (!ManagerFolder.Exists(options.StateDirectory) || !ManagerFolder.HasLog(options.StateDirectory))
        {
            // It may be the last copy, of a manager that has only lost its identity file.
            ManagerFolder.SetLogAside(options.StateDirectory, "orphaned", options.TimeProvider.GetUtcNow());
            if (!StoredPath.IsFile(KeyFile.PathIn(options.StateDirectory)))
            {
                KeyFile.Create(options.StateDirectory, unlockKey: null);
            }

            new ManagerIdentity(security.Certificate.Identity.NodeId, NewRaftId(), []).Save(options.StateDirectory);
        }

        var keys = KeyFile.Load(options.StateDirectory, options.UnlockKey);
        return await OpenAsync(options, ManagerIdentity.Load(options.StateDirectory), keys, security, cancellationToken);
    }

    internal static void RequireNoManager(SwarmManagerOptions options)
    {
        if (ManagerFolder.Exists(options.StateDirectory))
        {
            throw new InvalidOperationException(
                $"{options.StateDirectory} holds the state of a manager already: open it, or use another folder.");
        }
    }

    /// <summary>Makes a manager in an emptied folder and waits until it leads. A failure leaves nothing behind.</summary>
    internal static async Task<SwarmManager> CreateAsync(
        SwarmManagerOptions options, Func<Task<SwarmManager>> create, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(options.StateDirectory);
        ManagerFolder.RemoveState(options.StateDirectory);
        SwarmManager? manager = null;
        try
        {
            manager = await create();

            // The wait alone would ignore the token if the term has begun already.
            cancellationToken.ThrowIfCancellationRequested();
            await manager.Leadership.Begun.WaitAsync(cancellationToken);
            return manager;
        }
        catch
        {
            if (manager is not null)
            {
                await manager.DisposeAsync();
            }

            ManagerFolder.RemoveState(options.StateDirectory);
            throw;
        }
    }

    internal static Task<SwarmManager> OpenAsync(
        SwarmManagerOptions options, ManagerIdentity identity, KeyFile keys, NodeSecurity? security, CancellationToken cancellationToken)
    {
        return StartAsync(options, identity, keys, bootstrap: false, PrepareAsync, cancellationToken);

        async Task<NodeSecurity> PrepareAsync(ClusterStore store, RaftNode raft)
        {
            if (store.View.Cluster is null && raft.Status.Role == RaftRole.Leader)
            {
                throw new InvalidDataException($"The log in {options.StateDirectory} holds no cluster: the swarm was never finished.");
            }

            security ??= await LoadOrIssueCertificateAsync(options, store.View.Cluster, identity, keys, cancellationToken);

            // Nobody else could renew it. Beyond the grace period not unasked: it may be the clock that is wrong.
            var now = options.TimeProvider.GetUtcNow();
            if (options.ForceNewCluster)
            {
                await BackdateRootAsync(store, raft, now, cancellationToken);
            }

            var own = security.Certificate;
            if (options.ForceNewCluster && store.View.Cluster is { } cluster
                && (own.NotAfter < now || own.NotBefore > now || own.Root.NotBefore > now))
            {
                var (certificate, issued) = await IssueOwnAsync(options, cluster, identity, cancellationToken);
                security.Replace(certificate);
                if (store.View.Nodes.Get(identity.NodeId) is { } node)
                {
                    var renewed = new Node(node) { Certificate = issued };
                    await WriteAsync(store, raft, transaction => transaction.Update(renewed), cancellationToken);
                }
            }

            return security;
        }
    }

    /// <summary>
    /// Makes a root valid that was created while the clock was ahead. Only on an operator's command: a clock that is behind looks the same.
    /// </summary>
    private static async Task BackdateRootAsync(ClusterStore store, RaftNode raft, DateTimeOffset now, CancellationToken cancellationToken)
    {
        if (store.View.Cluster is not { RootCa.CaKey.IsEmpty: false } stored || TrustRoot.Parse(stored.RootCa.CaCert.Span).NotBefore <= now)
        {
            return;
        }

        var cluster = stored.Clone();
        using var root = RootCa.Load(cluster.RootCa.CaCert.Span, cluster.RootCa.CaKey.Span);
        RootChange.Trust(cluster.RootCa, Google.Protobuf.ByteString.CopyFrom(root.Backdate(now)), cluster.RootCa.CaKey);
        cluster.RootCa.RootRotation = stored.RootCa.RootRotation;
        await WriteAsync(store, raft, transaction => transaction.Update(cluster), cancellationToken);
    }

    /// <summary>Changes the store of an only manager before it takes office.</summary>
    private static async Task WriteAsync(ClusterStore store, RaftNode raft, Action<StoreTransaction> change, CancellationToken token)
    {
        store.Start(new RaftProposer(raft, raft.Status.Term));
        await store.UpdateAsync(change, token);
        await store.StopAsync();
    }

    /// <summary>Opens the store on Raft, lets <paramref name="prepare"/> finish it and find the certificate, and starts the manager.</summary>
    private static async Task<SwarmManager> StartAsync(
        SwarmManagerOptions options,
        ManagerIdentity identity,
        KeyFile keys,
        bool bootstrap,
        Func<ClusterStore, RaftNode, Task<NodeSecurity>> prepare,
        CancellationToken cancellationToken)
    {
        var store = new ClusterStore(options.TimeProvider, options.Features);
        var connections = new RaftConnections(
            store, identity.RaftId, options.ForceNewCluster ? [] : identity.Peers,
            options.LoggerFactory?.CreateLogger("SwarmNet.Raft.Transport"));
        RaftNode? raft = null;
        try
        {
            raft = await RaftNode.OpenAsync(RaftOptions(options, identity, keys, bootstrap, connections), store, cancellationToken);
            var security = await prepare(store, raft);
            connections.Start(raft, security);
            return new SwarmManager(options, identity, store, raft, connections, security, keys);
        }
        catch
        {
            await store.DisposeAsync();
            await connections.DisposeAsync();
            if (raft is not null)
            {
                await raft.DisposeAsync();
            }

            throw;
        }
    }

    private static async Task<SwarmManager> MakeAsync(SwarmManagerOptions options, CancellationToken cancellationToken)
    {
        var identity = new ManagerIdentity(options.NodeId ?? Identifiers.New(), NewRaftId(), []);
        var clusterId = Identifiers.New();
        var now = options.TimeProvider.GetUtcNow();
        var spec = ClusterBootstrap.WithDefaults(options.ClusterSpec);
        var root = new RootChange(own: null, now).First(spec.CaConfig);
        var (certificate, issued) = await OwnCertificate.IssueAsync(root, spec.CaConfig, new PeerIdentity(clusterId, SwarmRoles.Manager, identity.NodeId), now, cancellationToken);
        var locks = options.AutoLock || options.ClusterSpec?.EncryptionConfig?.AutoLockManagers == true;
        var unlockKey = locks ? UnlockKey.Create() : null;
        var keys = KeyFile.Create(options.StateDirectory, unlockKey);
        var security = NodeSecurity.Create(options.StateDirectory, certificate, keys.CertificateKey);
        return await StartAsync(options, identity, keys, bootstrap: true, PrepareAsync, cancellationToken);

        async Task<NodeSecurity> PrepareAsync(ClusterStore store, RaftNode raft)
        {
            store.Start(new RaftProposer(raft, raft.Status.Term));
            await store.UpdateAsync(
                transaction => ClusterBootstrap.Create(transaction, options, clusterId, identity, spec, root, issued, unlockKey), cancellationToken);
            await store.StopAsync();

            // The last step: a folder without this file holds nothing that anybody has been told of.
            identity.Save(options.StateDirectory);
            return security;
        }
    }

    private static bool KnowsOthers(ManagerIdentity identity) => identity.Peers.Any(peer => peer.NodeId != identity.NodeId);

    /// <summary>
    /// A manager whose log is gone, or damaged, has forgotten what it promised: it comes back as another member, and gets all from the others. What
    /// is left of the log is kept beside it.
    /// </summary>
    private static ManagerIdentity Renewed(SwarmManagerOptions options, ManagerIdentity identity, string problem)
    {
        var raft = ManagerFolder.LogPath(options.StateDirectory);
        if (options.ForceNewCluster || !KnowsOthers(identity))
        {
            throw new InvalidDataException(
                $"The log of this manager is {problem} in {raft}, and it knows no other manager that has it: restore the folder, or a backup of the swarm.");
        }

        ManagerFolder.SetLogAside(options.StateDirectory, problem, options.TimeProvider.GetUtcNow());
        var renewed = identity with { RaftId = NewRaftId() };
        renewed.Save(options.StateDirectory);
        return renewed;
    }

    internal static ulong NewRaftId() => (BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)) >> 1) | 1;

    private static RaftNodeOptions RaftOptions(
        SwarmManagerOptions options, ManagerIdentity identity, KeyFile keys, bool bootstrap, RaftConnections connections) => new()
        {
            Directory = ManagerFolder.LogPath(options.StateDirectory),
            NodeId = identity.RaftId,
            Bootstrap = bootstrap,
            Join = !bootstrap && !options.ForceNewCluster,
            ForceNewCluster = options.ForceNewCluster,
            DataKeys = keys.Contents.Keys.DataKeys,
            Transport = connections.Transport,
            // Events, the live stream and revoked grants come from each manager's own replica.
            EagerCommit = true,
            TimeProvider = options.TimeProvider,
            Logger = options.LoggerFactory?.CreateLogger("SwarmNet.Raft"),
        };

    /// <summary>The certificate in the folder; when it is gone, a new one from the root that the store holds.</summary>
    private static async Task<NodeSecurity> LoadOrIssueCertificateAsync(
        SwarmManagerOptions options, Cluster? cluster, ManagerIdentity identity, KeyFile keys, CancellationToken cancellationToken)
    {
        if (cluster is null || new CertificateStore(options.StateDirectory).Exists)
        {
            return NodeSecurity.Load(options.StateDirectory, keys.CertificateKey);
        }

        var (certificate, _) = await IssueOwnAsync(options, cluster, identity, cancellationToken);
        return NodeSecurity.Create(options.StateDirectory, certificate, keys.CertificateKey);
    }

    private static Task<(NodeCertificate Certificate, Certificate Stored)> IssueOwnAsync(
        SwarmManagerOptions options, Cluster cluster, ManagerIdentity identity, CancellationToken cancellationToken) =>
        OwnCertificate.IssueAsync(
            cluster.RootCa, cluster.Spec.CaConfig, new PeerIdentity(cluster.Id, SwarmRoles.Manager, identity.NodeId),
            options.TimeProvider.GetUtcNow(), cancellationToken);

    [LoggerMessage(2005, LogLevel.Error, "The manager's log is set aside, and what it had comes from the other managers: {Reason}")]
    private static partial void LogDamaged(ILogger logger, string reason);
}
