using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.Volumes.Standbys;

namespace SwarmNet.Features.Volumes.Copying;

/// <summary>How a snapshot travels.</summary>
internal enum TransferMethod
{
    /// <summary>rsync skips files of the same size and time, and a digest of everything shows whether that was right.</summary>
    Rsync,

    /// <summary>rsync trusts no time.</summary>
    Thorough,

    /// <summary>The changes since a snapshot that both nodes know.</summary>
    Patch,
}

/// <summary>One volume's way from a snapshot on one node to another node.</summary>
/// <param name="Source">The sender.</param>
/// <param name="TargetId">The receiver.</param>
/// <param name="Receive">The volume, the snapshot, and what the receiver is to make of it.</param>
/// <param name="Sent">Is told of the bytes that the sender has written.</param>
internal sealed record TransferOrder(Node Source, string TargetId, ReceiveTarget Receive, Action<long> Sent)
{
    /// <summary>Whether a patch verifies the whole copy.</summary>
    public bool ChecksAll { get; init; }
}

/// <summary>
/// The leader's part in copying a snapshot. The target connects to the source if it can, and otherwise this manager relays between the
/// two nodes' tunnels. Either way, both nodes report in <see cref="NodeFrames"/>.
/// </summary>
internal sealed class SnapshotTransfer(INodeClient nodes, TimeProvider time)
{
    private static readonly TimeSpan s_relayTime = TimeSpan.FromMinutes(10);

    // When a direct connection last failed. Each try costs seconds behind a firewall, and a path may lose only large packets.
    private readonly ConcurrentDictionary<(string, string), long> _failedAt = new();

    /// <summary>Has a node take a snapshot of volumes, each of which is named with the ID that its stamp must have.</summary>
    public async Task<TakenSnapshot> SnapshotAsync(
        string nodeId, List<(string Name, string Id)> volumes, StandbyPolicy policy, string id, SnapshotPurpose? purpose,
        CancellationToken cancellationToken)
    {
        var list = string.Join(',', volumes.Select(volume => $"{volume.Name}:{volume.Id}"));
        using var request = TransferCalls.Snapshot.RequestOf(
            new(volumes[0].Name, list, (long)policy.Period.TotalMilliseconds, (long)policy.Freeze.TotalMilliseconds, id, purpose));
        var taking = TransferCalls.Snapshot.SendAsync(nodes, nodeId, request, cancellationToken);
        await OnAsync(nodeId, taking);
        return (await taking).ID == id ? await taking : throw new ApiException(502, $"{nodes.NameOf(nodeId)} took no snapshot");
    }

    /// <summary>Takes the cheapest method that gives an equal copy. Returns what the receiver says at its end.</summary>
    public async Task<string> RunAsync(TransferOrder order, CancellationToken cancellationToken)
    {
        var method = TransferMethod.Patch;
        while (true)
        {
            try
            {
                return await JoinAsync(order, method, cancellationToken);
            }
            catch (CopyException failure) when (failure.Fault == CopyFault.NoBasis && method == TransferMethod.Patch)
            {
                method = TransferMethod.Rsync;
            }
            catch (CopyException failure) when (failure.Fault == CopyFault.Differs && method != TransferMethod.Thorough)
            {
                // A program can change a file and keep its size and time.
                method = TransferMethod.Thorough;
            }
        }
    }

    private static long NumberIn(Memory<byte> text) => long.TryParse(text.Span, CultureInfo.InvariantCulture, out var number) ? number : 0;

    private static CopyException FailureOf(int status, Memory<byte> message) =>
        CopyException.OfNode(status, NodeAnswer.Sentence(Encoding.UTF8.GetString(message.Span)));

    private static async Task<string> PumpAsync(Stream from, Stream to, Action<long> passed, CancellationToken cancellationToken)
    {
        var (buffer, isOpen) = (new ArrayBufferWriter<byte>(), to.CanWrite);
        while (true)
        {
            var (status, bytes) = await NodeFrames.ReadAsync(from, buffer, cancellationToken);
            switch (status)
            {
                case NodeFrames.Done:
                    return Encoding.UTF8.GetString(bytes.Span);
                case NodeFrames.Sent:
                    passed(Math.Clamp(NumberIn(bytes), 0, uint.MaxValue));
                    continue;
                case not NodeFrames.Data:
                    throw FailureOf(status, bytes);
            }

            try
            {
                await (isOpen ? to.WriteAsync(bytes, cancellationToken) : ValueTask.CompletedTask);
                passed(bytes.Length);
            }
            catch (IOException)
            {
                // The other node has ended, and its last frame says why.
                isOpen = false;
            }
        }
    }

    private async Task OnAsync(string nodeId, Task call)
    {
        try
        {
            await call;
        }
        catch (ApiException failure) when (failure is not NoAnswerException)
        {
            throw CopyException.OfNode(failure.Status, $"{nodes.NameOf(nodeId)}: {failure.Message}");
        }
    }

    private async Task<string> JoinAsync(TransferOrder order, TransferMethod method, CancellationToken cancellationToken)
    {
        var pair = (order.Source.Id, order.TargetId);
        if (!(_failedAt.TryGetValue(pair, out var failedAt) && time.GetElapsedTime(failedAt) < s_relayTime))
        {
            try
            {
                return await JoinAsync(order, method, isDirect: true, cancellationToken);
            }
            catch (CopyException failure) when (failure.Fault == CopyFault.NoLink)
            {
                _failedAt[pair] = time.GetTimestamp();
            }
        }

        return await JoinAsync(order, method, isDirect: false, cancellationToken);
    }

    private async Task<string> JoinAsync(TransferOrder order, TransferMethod method, bool isDirect, CancellationToken cancellationToken)
    {
        var (source, target, outcome) = (order.Source.Id, order.TargetId, "");
        var receive = order.Receive with { Patch = method == TransferMethod.Patch, Thorough = method == TransferMethod.Thorough };
        var send = new SendTarget(receive.Name, receive.Snapshot, receive.Patch, order.ChecksAll, isDirect ? target : "");
        await ConnectAsync(source, TransferCalls.Send.RequestOf(send), async sender =>
        {
            if (isDirect)
            {
                var (status, text) = await NodeFrames.ReadAsync(sender, new ArrayBufferWriter<byte>(), cancellationToken);
                await OnAsync(source, status == NodeFrames.Port ? Task.CompletedTask : Task.FromException(FailureOf(status, text)));
                receive = receive with { Node = source, Address = order.Source.Status.Addr, Port = int.CreateSaturating(NumberIn(text)) };
            }

            await ConnectAsync(target, TransferCalls.Receive.RequestOf(receive), receiver => FollowAsync(sender, receiver));
        });
        return outcome;

        async Task FollowAsync(Stream sender, Stream receiver)
        {
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var receiving = PumpAsync(receiver, sender, _ => { }, ending.Token);
            Task[] pumps = [OnAsync(source, PumpAsync(sender, receiver, order.Sent, ending.Token)), OnAsync(target, receiving)];
            try
            {
                // The first failure is the cause of any other. The sender may end only when its connection is closed.
                await await Task.WhenAny(pumps);
                await pumps[1];
                outcome = await receiving;
            }
            finally
            {
                await ending.CancelAsync();
                await Task.WhenAll(pumps).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        async Task ConnectAsync(string nodeId, HttpRequestMessage unsent, Func<Stream, Task> use)
        {
            using var request = unsent;
            request.Headers.Connection.Add("Upgrade");
            request.Headers.Upgrade.ParseAdd("tcp");
            await nodes.SendAsync(
                nodeId, request, async (answer, _) => await use(await answer.Content.ReadAsStreamAsync(cancellationToken)),
                cancellationToken);
        }
    }
}
