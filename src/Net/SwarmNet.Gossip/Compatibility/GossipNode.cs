using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging.Abstractions;

namespace SwarmNet.Gossip;

public sealed partial class GossipNode
{
    private const string UseNetworkDb = "Use NetworkDb.";

    /// <summary>A <see cref="NetworkDb"/> that this node owns, if it came from <see cref="StartAsync"/>.</summary>
    private NetworkDb? _tables;
    private Action? _leaving;
    private Action? _membersChanged;
    private bool _forwardsChanges;

    /// <summary>Raised after another member has changed, on the node's thread. Handlers must return quickly.</summary>
    [Obsolete("Use WatchAsync or GossipOptions.Events.")]
    public event Action? MembersChanged
    {
        add
        {
            using var turn = Host.Enter();
            _membersChanged += value;
            if (!_forwardsChanges)
            {
                _forwardsChanges = true;
                _context.Delegates.Changed += _ => _membersChanged?.Invoke();
            }
        }

        remove
        {
            using var turn = Host.Enter();
            _membersChanged -= value;
        }
    }

    /// <summary>Where other members reach this node.</summary>
    [Obsolete("Use Self.EndPoint.")]
    public IPEndPoint EndPoint => Self.EndPoint;

    /// <summary>This node's name in the pool.</summary>
    [Obsolete("Use Self.Name.")]
    public string NodeName => Self.Name;

    private NetworkDb OwnTables =>
        _tables ?? throw new GossipException("This node runs without tables. Start it with StartAsync and Tables set, or use NetworkDb.");

    /// <summary>A random name of 12 hexadecimal digits.</summary>
    [Obsolete("GossipOptions.Name has such a name by default.")]
    public static string NewNodeName() => RandomNumberGenerator.GetHexString(12, lowercase: true);

    /// <summary>Starts a pool of one member, with tables unless <see cref="GossipOptions.Tables"/> is false.</summary>
    /// <exception cref="GossipException">The address cannot be listened on, or other members cannot reach it.</exception>
    [Obsolete("Use NetworkDb.Start for a node with tables, and GossipNode.Start for one without.")]
    public static Task<GossipNode> StartAsync(GossipOptions options, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if ((options.AdvertiseAddress ?? options.BindAddress) is var own && (own.Equals(IPAddress.Any) || own.Equals(IPAddress.IPv6Any)))
        {
            throw new GossipException($"Others cannot reach {own}; set AdvertiseAddress to an address of this host.");
        }

        options = options with
        {
            Meta = options.IsResuming ? ResumingMembers.Meta.ToArray() : options.Meta,
            Logger = options.Logger ?? NullLogger.Instance,
        };
        var node = options.Tables ? StartWithTables(options) : Start(options);
        if (options.Clock != TimeProvider.System)
        {
            node.TickBy(options.Clock);
        }

        return Task.FromResult(node);
    }

    /// <summary>Joins the pool of the given members, and returns how many of them answered.</summary>
    /// <exception cref="GossipException">None answered. They are remembered and asked again.</exception>
    [Obsolete("Use the overload that takes the seeds as strings.")]
    [OverloadResolutionPriority(-1)]
    public Task<int> JoinAsync(IReadOnlyList<IPEndPoint> seeds, CancellationToken cancellationToken = default) =>
        JoinAsync(seeds.Select(seed => seed.ToString()), cancellationToken);

    /// <summary>Replaces the keys: the first encrypts, and all decrypt. No keys turn encryption off.</summary>
    [Obsolete("Set Keyring.")]
    public void SetKeys(IReadOnlyList<byte[]> keys) => Keyring = new(keys);

    /// <summary>Whether the tables of all attached networks have been fetched from their members.</summary>
    [Obsolete(UseNetworkDb)]
    public Task<bool> IsSyncedAsync(CancellationToken cancellationToken = default) => cancellationToken.IsCancellationRequested
        ? Task.FromCanceled<bool>(cancellationToken)
        : Task.FromResult(OwnTables.Networks.All(OwnTables.IsSynced));

    /// <summary>Ends <see cref="GossipOptions.IsResuming"/>, after up to 5 seconds for sending this node's entries.</summary>
    [Obsolete("Use NetworkDb.PushAsync, then SetMeta.")]
    public async Task EndResumeAsync(CancellationToken cancellationToken = default)
    {
        if (_context.Options.IsResuming)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeout.CancelAfter(TimeSpan.FromSeconds(5));
            await OwnTables.PushAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await ChangeAsync(_ => SetMeta([]), cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Attaches this node to a network.</summary>
    [Obsolete(UseNetworkDb)]
    public Task JoinNetworkAsync(string networkId, CancellationToken cancellationToken = default) =>
        ChangeAsync(tables => tables.JoinNetwork(networkId), cancellationToken);

    /// <summary>Detaches this node from a network, which deletes its entries there.</summary>
    [Obsolete(UseNetworkDb)]
    public Task LeaveNetworkAsync(string networkId, CancellationToken cancellationToken = default) =>
        ChangeAsync(tables => tables.LeaveNetwork(networkId), cancellationToken);

    /// <summary>Adds an entry of this node.</summary>
    [Obsolete(UseNetworkDb)]
    public Task CreateEntryAsync(string networkId, string table, string key, byte[] value, CancellationToken cancellationToken = default) =>
        ChangeAsync(tables => tables.CreateEntry(networkId, table, key, value), cancellationToken);

    /// <summary>Changes an entry of this node.</summary>
    [Obsolete(UseNetworkDb)]
    public Task UpdateEntryAsync(string networkId, string table, string key, byte[] value, CancellationToken cancellationToken = default) =>
        ChangeAsync(tables => tables.UpdateEntry(networkId, table, key, value), cancellationToken);

    /// <summary>Removes an entry of this node.</summary>
    [Obsolete(UseNetworkDb)]
    public Task DeleteEntryAsync(string networkId, string table, string key, CancellationToken cancellationToken = default) =>
        ChangeAsync(tables => tables.DeleteEntry(networkId, table, key), cancellationToken);

    /// <summary>A copy of a table by key. It is empty for a node without tables.</summary>
    [Obsolete(UseNetworkDb)]
    public IReadOnlyDictionary<string, TableEntry> Entries(string networkId, string table) =>
        (_tables?.Entries(networkId, table) ?? []).ToDictionary(entry => entry.Key);

    /// <summary>Changes of other members' entries, from now on.</summary>
    [Obsolete(UseNetworkDb)]
    public TableSubscription Subscribe() => OwnTables.Subscribe();

    private static GossipNode StartWithTables(GossipOptions options)
    {
        ResumingMembers resuming = new(options.Events);
        var tables = resuming.Tables = NetworkDb.Start(options with { Events = resuming });
        (tables.Node._tables, tables.Node._leaving) = (tables, tables.TransferToNode());
        return tables.Node;
    }

    /// <summary>The node's thread sleeps in real time, so a clock that runs faster needs a timer of its own.</summary>
    private void TickBy(TimeProvider clock)
    {
        var period = TimeSpan.FromMilliseconds(10);
        Host.Stopping.Register(clock.CreateTimer(_ => Tick(), null, period, period).Dispose);

        void Tick()
        {
            try
            {
                Host.Run(static core => core.Tick());
            }
            catch (Exception error)
            {
                Host.Stop(Host.Stopping.IsCancellationRequested ? null : error);
            }
        }
    }

    /// <summary>Reports every failure through the task, and a stopped node as a <see cref="GossipException"/>.</summary>
    private async Task ChangeAsync(Action<NetworkDb> change, CancellationToken cancellationToken)
    {
        await Task.CompletedTask.ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            change(OwnTables);
        }
        catch (ObjectDisposedException error)
        {
            throw new GossipException($"The gossip node {Self.Name} is stopped.", error);
        }
    }
}
