using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Volumes.Copying;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>The volumes of one node for a backup. Without a snapshot, the node refuses those that a container uses.</summary>
/// <param name="client">A manager.</param>
/// <param name="routes">Leads to the node.</param>
/// <param name="volumes">As the leader describes them.</param>
internal sealed class VolumeSource(EngineClient client, NodeRoute routes, List<Json> volumes) : IDisposable
{
    private const int MaxAttempts = 3;
    private const int MaxMessageBytes = 64 << 10;

    private HttpResponseMessage? _hold;
    private string _snapshot = "";
    private bool _hasNoLink;

    /// <summary>The advice if the volumes are too large for a snapshot.</summary>
    public string RemedyOfSize { get; init; } = "Pass --stop to stop their tasks for the backup instead.";

    public string Node => volumes[0].Text("Node");

    private string NodeId => volumes[0].Text("NodeID");

    /// <summary>Has the node keep one instant of all its volumes until this is disposed. Returns the freeze in milliseconds.</summary>
    public long TakeSnapshot(long freezeMilliseconds)
    {
        var names = volumes.ConvertAll(volume => volume.Text("Name"));
        var body = new JsonObject { ["Freeze"] = freezeMilliseconds }.With("Volumes", names).ToJsonString();
        for (var attempt = 1; _hold is null; attempt++)
        {
            try
            {
                using var content = new StringContent(body, Encoding.UTF8, "application/json");
                _hold = client.Send(HttpMethod.Post, routes.OfVolume(NodeId, names[0], "hold"), content);
            }
            catch (EngineException error) when ((CopyFault)error.Status != CopyFault.Disturbed || attempt == MaxAttempts)
            {
                var isTooLarge = (CopyFault)error.Status is CopyFault.NoRoom or CopyFault.MissedFreeze or CopyFault.OldContainer;
                throw new CliException($"{Node} cannot take a snapshot of {string.Join(", ", names)}: {error.Message}. "
                    + (isTooLarge ? RemedyOfSize : "Try again."));
            }
            catch (EngineException)
            {
                // A container has started, or a standby copy is being made.
            }
        }

        var taken = NextMessage(_hold.Content.ReadAsStream());
        _snapshot = taken.Text("ID").OrNull() ?? throw new CliException($"{Node} has named no snapshot: try again");
        return taken.Number("Frozen");
    }

    /// <summary>Hands a volume's export to <paramref name="read"/>.</summary>
    public void Read(string volume, Action<Stream> read)
    {
        var query = $"?snapshot={Query.Escape(_snapshot)}";
        if (NodeId == routes.OwnId || _hasNoLink || !TryReadDirectly(volume, query, read))
        {
            using var export = client.Send(HttpMethod.Get, routes.OfVolume(NodeId, volume, "archive" + query));
            read(export.Content.ReadAsStream());
        }
    }

    public void Dispose() => _hold?.Dispose();

    /// <summary>False if a firewall keeps the manager from the node's temporary port.</summary>
    private bool TryReadDirectly(string volume, string query, Action<Stream> read)
    {
        using var offer = client.Send(HttpMethod.Post, routes.OfVolume(NodeId, volume, $"offer{query}&node={routes.OwnId}"));
        var port = NextMessage(offer.Content.ReadAsStream()).Number("Port");
        try
        {
            var source = $"offered?node={NodeId}&address={Query.Escape(volumes[0].Text("Address"))}&port={port}";
            using var export = client.Send(HttpMethod.Get, routes.OfVolume(routes.OwnId, volume, source));
            read(export.Content.ReadAsStream());
        }
        catch (EngineException error) when (error.Status is 400 or 502)
        {
            _hasNoLink = true;
        }

        return !_hasNoLink;
    }

    private Json NextMessage(Stream messages)
    {
        List<byte> line = [];
        for (var next = messages.ReadByte(); next != '\n'; next = messages.ReadByte())
        {
            line.Add(next >= 0 && line.Count < MaxMessageBytes ? (byte)next : throw new CliException($"{Node} gave no answer: try again"));
        }

        var message = Json.Parse([.. line]);
        return message.Text("Error") is { Length: > 0 } error ? throw new EngineException(409, error) : message;
    }
}
