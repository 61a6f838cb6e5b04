using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.EngineApi;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Copying;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>The volumes of one node for a backup. Without a snapshot, the node refuses those that a container uses.</summary>
/// <param name="context">Its client is connected to a manager.</param>
/// <param name="routes">Leads to the node.</param>
/// <param name="volumes">As the leader describes them.</param>
internal sealed class VolumeSource(CliContext context, NodeRoute routes, List<PlacedVolume> volumes) : IDisposable
{
    private const int MaxAttempts = 3;
    private const int MaxMessageBytes = 64 << 10;

    private static readonly Lock s_printing = new();

    private Events<HoldEvent>? _hold;
    private ITimer? _renewal;
    private string _snapshot = "";
    private bool _hasNoLink;

    /// <summary>The advice if the volumes are too large for a snapshot.</summary>
    public string RemedyOfSize { get; init; } = "Pass --stop to stop their tasks for the backup instead.";

    public string Node => volumes[0].Node;

    private string NodeId => volumes[0].NodeID;

    private CallOptions AtNode => routes.To(NodeId) with { MaxEventBytes = MaxMessageBytes };

    /// <summary>Has the node keep one instant of all its volumes until this is disposed. Returns the freeze in milliseconds.</summary>
    public long TakeSnapshot(long freezeMilliseconds)
    {
        var names = volumes.ConvertAll(volume => volume.Name);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return Hold(new() { Volumes = names, Freeze = freezeMilliseconds, IsWatched = true });
            }
            catch (EngineException error) when (!MayPass((CopyFault)error.Status) || attempt == MaxAttempts)
            {
                var isTooLarge = (CopyFault)error.Status is CopyFault.NoRoom or CopyFault.MissedFreeze or CopyFault.OldContainer;
                throw new CliException($"{Node} cannot take a snapshot of {string.Join(", ", names)}: {error.Message}. "
                    + (isTooLarge ? RemedyOfSize : "Try again."));
            }
            catch (EngineException)
            {
                _hold?.Dispose();
            }
        }

        // A container has started, or a standby copy or another backup is being made.
        static bool MayPass(CopyFault fault) => fault is CopyFault.Disturbed or CopyFault.HeldByBackup;
    }

    /// <summary>Hands a volume's export to <paramref name="read"/>.</summary>
    public void Read(string volume, Action<Stream> read)
    {
        if (NodeId == routes.OwnId || _hasNoLink || !TryReadDirectly(volume, read))
        {
            using var export = context.Client.Call(TransferCalls.Export, new(volume, _snapshot), AtNode);
            read(export);
        }
    }

    public void Dispose()
    {
        _renewal?.Dispose();
        _hold?.Dispose();
    }

    private long Hold(HoldRequest request)
    {
        _hold = context.Client.Watch(TransferCalls.Hold, request.Volumes[0], request, AtNode);
        var start = context.Time.GetTimestamp();
        var taken = Follow(_hold, message =>
        {
            lock (s_printing)
            {
                var seconds = (long)context.Time.GetElapsedTime(start).TotalSeconds;
                context.Error.WriteLine($"Taking a snapshot on {Node}: {message.Files} files after {seconds} s");
                context.Error.Flush();
            }
        });
        _snapshot = taken.ID;
        var held = new HeldSnapshot(request.Volumes[0], _snapshot);
        _renewal = Failures.KeepRenewing(context, () => context.Client.Call(TransferCalls.RenewHold, held, AtNode), HoldRequest.Lease);
        return taken.Frozen;
    }

    /// <summary>False if a firewall keeps the manager from the node's temporary port.</summary>
    private bool TryReadDirectly(string volume, Action<Stream> read)
    {
        using var offer = context.Client.Watch(TransferCalls.Offer, new(volume, _snapshot, routes.OwnId), None.Value, AtNode);
        var port = Follow(offer, _ => { }).Port;
        try
        {
            using var export = context.Client.Call(TransferCalls.Offered, new(volume, NodeId, volumes[0].Address, port));
            read(export);
        }
        catch (EngineException error) when (error.Status is 400 or 502)
        {
            _hasNoLink = true;
        }

        return !_hasNoLink;
    }

    private T Follow<T>(Events<T> events, Action<T> report)
        where T : class, IStreamEvent
    {
        try
        {
            return events.Follow(report);
        }
        catch (EndOfStreamException)
        {
            throw new CliException($"{Node} gave no answer: try again");
        }
    }
}
