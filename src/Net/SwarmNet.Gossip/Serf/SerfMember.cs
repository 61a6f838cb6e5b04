using System.Threading.Channels;

namespace SwarmNet.Gossip.Serf;

/// <summary>Answers Serf's key queries for a node, and hands all other messages to the program.</summary>
internal sealed class SerfMember(GossipOptions options) : IMessageDelegate
{
    /// <summary>Serf's QueryBuffer.</summary>
    private const int RememberedQueries = 512;

    private readonly Queue<(ulong Time, ulong Id)> _seen = [];

    // A query that finds no room goes unanswered, which `serf keys` reports.
    private readonly Channel<KeyQuery> _queries = Channel.CreateBounded<KeyQuery>(64);

    /// <summary>The node's options with Serf's versions, tags and stored keys.</summary>
    /// <exception cref="ArgumentException">The options contradict Serf's, or the keyring file is wrong.</exception>
    public GossipOptions Configure()
    {
        SerfOptions serf = options.Serf!;
        return options.Meta.IsEmpty
            ? options with
            {
                DelegateVersion = options.DelegateVersion == default ? new(2, 5, 4) : options.DelegateVersion,
                Meta = SerfCodec.Tags(serf.Tags),
                Keyring = (serf.KeyringFile is null ? null : KeyringFile.Read(serf.KeyringFile)) ?? options.Keyring,
                Messages = this,
            }
            : throw new ArgumentException("In a Serf pool a member's metadata is its tags; leave Meta unset, and set Serf.Tags.");
    }

    public bool OnMessage(ReadOnlySpan<byte> message)
    {
        if (SerfCodec.ReadKeyQuery(message) is not { } query)
        {
            return options.Messages?.OnMessage(message) ?? false;
        }

        if (_seen.Contains((query.Time, query.Id)))
        {
            return false;
        }

        _seen.Enqueue((query.Time, query.Id));
        _ = _seen.Count > RememberedQueries && _seen.TryDequeue(out _);
        _queries.Writer.TryWrite(query);
        return true;
    }

    /// <summary>Runs until the node stops, and apart from its thread, which must not wait for the disk.</summary>
    public async Task AnswerAsync(GossipNode node)
    {
        await foreach (var query in _queries.Reader.ReadAllAsync(node.Host.Stopping).ConfigureAwait(false))
        {
            if (node.Members.FirstOrDefault(member => member.Address == query.Source) is not { } source)
            {
                continue;
            }

            var error = Apply(query, node);
            var keys = error is null && query.Operation == KeyQuery.List ? node.Keyring.ToBase64() : [];
            var answer = SerfCodec.Answer(query, node.Self.Utf8Name, error, keys);
            node.Send(source, answer.Length <= node.MaxMessageBytes
                ? answer
                : SerfCodec.Answer(query, node.Self.Utf8Name, "The answer does not fit a packet.", []));
        }
    }

    /// <summary>Null, or why nothing was changed.</summary>
    private string? Apply(KeyQuery query, GossipNode node)
    {
        // Otherwise anybody could install a key, or read the keys in the answer.
        if (node.Keyring.Count == 0 || !options.VerifyIncoming || !options.VerifyOutgoing)
        {
            return "This member manages keys only while it encrypts all messages.";
        }

        try
        {
            var ring = query.ApplyTo(node.Keyring);
            if (query.Operation != KeyQuery.List)
            {
                if (options.Serf!.KeyringFile is { } path)
                {
                    KeyringFile.Write(path, ring);
                }

                node.Keyring = ring;
            }

            return null;
        }
        catch (Exception error) when (error is ArgumentException or IOException or UnauthorizedAccessException)
        {
            return error.Message;
        }
    }
}
