using System.Net;
using SwarmNet.Gossip;

namespace SwarmNet.Agent.Network;

/// <summary>
/// A daemon that restarts has a new name in the pool, while its tasks run on. It says in its metadata that it resumes; the others hold the entries of the name before
/// until it has made its own.
/// </summary>
internal sealed class GossipHandover : IMemberDelegate
{
    /// <summary>A restart must not become a storm in a large pool.</summary>
    private const int MaxGreeted = 128;

    private static readonly byte[] _resumingMeta = "swarmnet-resuming"u8.ToArray();
    private static readonly TimeSpan _holdTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan _pushPatience = TimeSpan.FromSeconds(5);

    /// <summary>The last name that began to resume at an address.</summary>
    private readonly Dictionary<IPEndPoint, string> _resuming = [];
    private volatile NetworkDb? _tables;

    private GossipHandover()
    {
    }

    /// <summary>Starts tables that hold the entries of others that resume.</summary>
    public static NetworkDb Start(GossipOptions options, bool isResuming)
    {
        var handover = new GossipHandover();
        return handover._tables = NetworkDb.Start(options with { Events = handover, Meta = isResuming ? _resumingMeta : default });
    }

    /// <summary>Resumes until <paramref name="announce"/> has made this node's entries again and the others have them.</summary>
    public static async Task ResumeAsync(NetworkDb tables, Func<Task> announce, CancellationToken cancellationToken)
    {
        using var resuming = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var greeting = GreetAsync(tables.Node, resuming.Token);
        try
        {
            await announce().ConfigureAwait(false);
            resuming.CancelAfter(_pushPatience);
            await tables.PushAsync(resuming.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            tables.Node.SetMeta([]);
        }
        finally
        {
            await resuming.CancelAsync().ConfigureAwait(false);
            await greeting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void OnMemberEvent(MemberEvent change)
    {
        var (member, address) = (change.Member, change.Member.EndPoint);
        var isResuming = member.IsLive && member.Meta.Span.SequenceEqual(_resumingMeta);
        if (change.Kind == MemberEventKind.Joined && isResuming)
        {
            _resuming[address] = member.Name;
            _tables?.Hold(address, _holdTime);
        }
        else if (!isResuming && _resuming.GetValueOrDefault(address) == member.Name)
        {
            _resuming.Remove(address);
            _tables?.Release(address);
        }
    }

    /// <summary>By TCP: gossip could miss a member, which then finds the name before dead and hides its entries.</summary>
    private static Task GreetAsync(GossipNode node, CancellationToken cancellationToken) => Parallel.ForEachAsync(
        node.WatchAsync(cancellationToken).Where(change => change.Kind == MemberEventKind.Joined && !change.Member.EndPoint.Equals(node.Self.EndPoint)).Take(MaxGreeted),
        new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = cancellationToken },
        async (change, token) => await node.PushPullAsync(change.Member, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing));
}
