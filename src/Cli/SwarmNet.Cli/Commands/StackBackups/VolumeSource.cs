using System.Text;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.StackBackups;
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

    private HttpResponseMessage? _hold;
    private ITimer? _renewal;
    private string _snapshot = "";
    private bool _hasNoLink;

    /// <summary>The advice if the volumes are too large for a snapshot.</summary>
    public string RemedyOfSize { get; init; } = "Pass --stop to stop their tasks for the backup instead.";

    public string Node => volumes[0].Node;

    private string NodeId => volumes[0].NodeID;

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
        var query = $"?snapshot={Query.Escape(_snapshot)}";
        if (NodeId == routes.OwnId || _hasNoLink || !TryReadDirectly(volume, query, read))
        {
            using var export = context.Client.Send(HttpMethod.Get, routes.OfVolume(NodeId, volume, "archive" + query));
            read(export.Content.ReadAsStream());
        }
    }

    public void Dispose()
    {
        _renewal?.Dispose();
        _hold?.Dispose();
    }

    private long Hold(HoldRequest request)
    {
        using var content = new StringContent(BackupJson.Write(request).ToJsonString(), Encoding.UTF8, "application/json");
        _hold = context.Client.Send(HttpMethod.Post, routes.OfVolume(NodeId, request.Volumes[0], "hold"), content);
        var (messages, start) = (_hold.Content.ReadAsStream(), context.Time.GetTimestamp());
        SourceMessage message;
        while ((message = NextMessage(messages)).ID.Length == 0)
        {
            lock (s_printing)
            {
                var seconds = (long)context.Time.GetElapsedTime(start).TotalSeconds;
                context.Error.WriteLine($"Taking a snapshot on {Node}: {message.Files} files after {seconds} s");
                context.Error.Flush();
            }
        }

        _snapshot = message.ID;
        var renewal = routes.OfVolume(NodeId, request.Volumes[0], $"renew-hold?snapshot={Query.Escape(_snapshot)}");
        _renewal = Failures.KeepRenewing(context, renewal, HoldRequest.Lease);
        return message.Frozen;
    }

    /// <summary>False if a firewall keeps the manager from the node's temporary port.</summary>
    private bool TryReadDirectly(string volume, string query, Action<Stream> read)
    {
        using var offer = context.Client.Send(HttpMethod.Post, routes.OfVolume(NodeId, volume, $"offer{query}&node={routes.OwnId}"));
        var port = NextMessage(offer.Content.ReadAsStream()).Port;
        try
        {
            var source = $"offered?node={NodeId}&address={Query.Escape(volumes[0].Address)}&port={port}";
            using var export = context.Client.Send(HttpMethod.Get, routes.OfVolume(routes.OwnId, volume, source));
            read(export.Content.ReadAsStream());
        }
        catch (EngineException error) when (error.Status is 400 or 502)
        {
            _hasNoLink = true;
        }

        return !_hasNoLink;
    }

    private SourceMessage NextMessage(Stream messages)
    {
        List<byte> line = [];
        for (var next = messages.ReadByte(); next != '\n'; next = messages.ReadByte())
        {
            line.Add(next >= 0 && line.Count < MaxMessageBytes ? (byte)next : throw new CliException($"{Node} gave no answer: try again"));
        }

        var message = Json.Parse([.. line]).As<SourceMessage>();
        return message.Error is { } error ? throw new EngineException(message.Status ?? (int)CopyFault.Other, error) : message;
    }
}
