using Google.Protobuf;
using SwarmNet.Ca;
using SwarmNet.Linux;
using Table = SwarmNet.Features.Migration.DockerAction.TargetOneofCase;

namespace SwarmNet.Features.Migration;

/// <summary>The store of a Docker manager: its newest snapshot with the log replayed on it. The folder is only read.</summary>
internal sealed class DockerState
{
    private readonly Dictionary<(Table Table, string Id), ByteString> _objects = [];
    private readonly Dictionary<ulong, DockerMember> _voters = [];

    private DockerState()
    {
    }

    /// <summary>The manager whose folder this is.</summary>
    public string NodeId { get; private set; } = "";

    /// <summary>The members of the Raft group.</summary>
    public IEnumerable<DockerMember> Managers => _voters.Values;

    /// <summary>The last entry that was applied.</summary>
    public ulong Index { get; private set; }

    public ulong Term { get; private set; }

    /// <summary>The number of entries after <see cref="Index"/> that are not known to be committed.</summary>
    public ulong Uncommitted { get; private set; }

    /// <summary>Whether Docker has the log open, or ended without closing it.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>Reads a state folder such as <c>/var/lib/docker/swarm</c>. Throws <see cref="MigrationException"/>.</summary>
    /// <param name="folder">The folder.</param>
    /// <param name="askUnlockKey">Called if the swarm uses autolock.</param>
    public static DockerState Read(string folder, Func<UnlockKey> askUnlockKey)
    {
        try
        {
            var logFolder = Path.Combine(folder, "raft", "wal-v3-encrypted");
            RequireManager(folder, logFolder);
            var keys = DockerKeys.Parse(File.ReadAllText(Path.Combine(folder, "certificates", "swarm-node.key")), askUnlockKey);

            // An open log keeps its next segment ready under a temporary name.
            var state = new DockerState { IsOpen = Directory.EnumerateFiles(logFolder, "*.tmp").Any() };
            if (NewestSnapshot(Path.Combine(folder, "raft", "snap-v3-encrypted")) is { } snapshot)
            {
                state.Load(snapshot, keys);
            }

            state.Replay(DockerLog.Read(logFolder, state.Index), keys);
            return state;
        }
        catch (InvalidProtocolBufferException)
        {
            throw MigrationException.Damaged("a record cannot be decoded");
        }
        catch (UnauthorizedAccessException e)
        {
            throw new MigrationException($"Docker's state cannot be read: {e.Message} Run the command as root.");
        }
        catch (IOException e)
        {
            throw new MigrationException($"Docker's state cannot be read: {e.Message} If Docker is running, try again.");
        }
    }

    /// <summary>The objects of one kind, ordered by ID.</summary>
    public IEnumerable<T> All<T>(Table table, MessageParser<T> parser)
        where T : IMessage<T>
    {
        return _objects.Where(pair => pair.Key.Table == table).OrderBy(pair => pair.Key.Id, StringComparer.Ordinal)
            .Select(pair => Parse(pair.Key.Id, pair.Value));

        T Parse(string id, ByteString bytes)
        {
            try
            {
                return parser.ParseFrom(bytes);
            }
            catch (InvalidProtocolBufferException e)
            {
                throw new MigrationException($"{table} {id} cannot be decoded: {e.Message} Change or remove it in Docker.");
            }
        }
    }

    private static void RequireManager(string folder, string logFolder)
    {
        try
        {
            // Directory.Exists would report a folder that only root may enter as missing.
            _ = File.GetAttributes(logFolder);
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new MigrationException(File.Exists(Path.Combine(folder, "certificates", "swarm-node.crt"))
                ? $"{folder} belongs to a worker, which does not have the swarm's state. Run the command on a manager."
                : $"{folder} does not hold the state of a Docker manager. Name the folder \"swarm\" in Docker's data root with --from.");
        }
    }

    /// <summary>Skips snapshots that were not written completely, as Docker does. The log then has to reach further back.</summary>
    private static SnapshotBody? NewestSnapshot(string folder)
    {
        var paths = Directory.Exists(folder) ? Directory.GetFiles(folder, "*.snap") : [];
        foreach (var path in paths.OrderDescending(StringComparer.Ordinal))
        {
            try
            {
                var file = SnapshotFile.Parser.ParseFrom(File.ReadAllBytes(path));
                if (file.Crc == Crc32C.Append(0, file.Data.Span) && SnapshotBody.Parser.ParseFrom(file.Data) is { Position: not null } body)
                {
                    return body;
                }
            }
            catch (InvalidProtocolBufferException)
            {
                // The file is truncated.
            }
        }

        return null;
    }

    private static ByteString? TargetOf(DockerAction action) => action.TargetCase switch
    {
        Table.Node => action.Node,
        Table.Service => action.Service,
        Table.Task => action.Task,
        Table.Network => action.Network,
        Table.Cluster => action.Cluster,
        Table.Secret => action.Secret,
        Table.Resource => action.Resource,
        Table.Extension => action.Extension,
        Table.Config => action.Config,
        Table.Volume => action.Volume,
        _ => null,
    };

    private static (Table, string) KeyOf(Table table, ByteString value) => (table, DockerObject.Parser.ParseFrom(value).Id);

    private static MigrationException Newer(string what) =>
        new($"Docker's state has {what}, which this release does not know. Use a later release.");

    private void Load(SnapshotBody body, DockerKeys keys)
    {
        var snapshot = DockerSnapshot.Parser.ParseFrom(keys.Decrypt(body.Data, "the snapshot"));
        if (snapshot is not { Version: 0, Tables: { } tables })
        {
            throw Newer($"a snapshot of version {snapshot.Version}");
        }

        (Index, Term) = (body.Position.Index, body.Position.Term);
        foreach (var member in snapshot.Membership?.Members ?? [])
        {
            _voters[member.RaftId] = member;
        }

        Add(Table.Node, tables.Nodes);
        Add(Table.Service, tables.Services);
        Add(Table.Task, tables.Tasks);
        Add(Table.Network, tables.Networks);
        Add(Table.Cluster, tables.Clusters);
        Add(Table.Secret, tables.Secrets);
        Add(Table.Resource, tables.Resources);
        Add(Table.Extension, tables.Extensions);
        Add(Table.Config, tables.Configs);
        Add(Table.Volume, tables.Volumes);

        void Add(Table table, IEnumerable<ByteString> values)
        {
            foreach (var value in values)
            {
                _objects[KeyOf(table, value)] = value;
            }
        }
    }

    private void Replay(DockerLog log, DockerKeys keys)
    {
        NodeId = log.Owner.NodeId;

        // etcd does not flush a new commit index, so the one on disk can lag behind an acknowledged write. A sole voter is its own
        // majority: what it has on disk is committed.
        bool IsAlone() => _voters.Count == 1 && _voters.ContainsKey(log.Owner.RaftId);
        foreach (var entry in log.Entries.TakeWhile(entry => entry.Index <= log.State.Commit || IsAlone()))
        {
            Apply(entry, keys.Decrypt(entry.Data, $"log entry {entry.Index}"));
            (Index, Term) = (entry.Index, entry.Term);
        }

        Uncommitted = log.Entries.Count == 0 ? 0 : log.Entries[^1].Index - Index;
    }

    private void Apply(WalEntry entry, byte[] data)
    {
        switch (entry.Kind)
        {
            case WalEntry.Types.Kind.Normal:
                foreach (var action in DockerTransaction.Parser.ParseFrom(data).Actions)
                {
                    Apply(action);
                }

                break;
            case WalEntry.Types.Kind.VoterChange:
                var change = VoterChange.Parser.ParseFrom(data);
                if (change.Kind == VoterChange.Types.Kind.Remove)
                {
                    _voters.Remove(change.RaftId);
                }
                else if (change.RaftId != 0)
                {
                    _voters[change.RaftId] = change.Member ?? new DockerMember();
                }

                break;
            default:
                throw Newer($"a log entry of type {(int)entry.Kind}");
        }
    }

    private void Apply(DockerAction action)
    {
        var value = TargetOf(action) ?? throw Newer("a kind of object");
        switch (action.Kind)
        {
            case DockerAction.Types.Kind.Create or DockerAction.Types.Kind.Update:
                _objects[KeyOf(action.TargetCase, value)] = value;
                break;
            case DockerAction.Types.Kind.Remove:
                _objects.Remove(KeyOf(action.TargetCase, value));
                break;
            default:
                throw Newer($"an action of type {(int)action.Kind}");
        }
    }
}
