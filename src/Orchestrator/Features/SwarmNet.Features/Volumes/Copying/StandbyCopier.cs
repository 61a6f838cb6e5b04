using System.Buffers.Binary;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using SwarmNet.Features.RemoteAccess;
using SwarmNet.Features.Volumes.Standbys;

namespace SwarmNet.Features.Volumes.Copying;

/// <summary>
/// Has a node take a snapshot, and connects its rsync to that of the target through both nodes' tunnels. Only differences travel, so no
/// direct connection is tried. A node writes frames: a status of 16 bits, a length of 32, and that many bytes. Status 0 is rsync's output.
/// Any other is an HTTP status with its message, and ends the stream.
/// </summary>
internal sealed class StandbyCopier(INodeClient nodes, TimeProvider time)
{
    private const int HeadBytes = 6;
    private const int MaxFrameBytes = 64 << 10;

    public static byte[] Frame(int status, ReadOnlySpan<byte> bytes)
    {
        var frame = new byte[HeadBytes + bytes.Length];
        BinaryPrimitives.WriteUInt16BigEndian(frame, (ushort)status);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(2), bytes.Length);
        bytes.CopyTo(frame.AsSpan(HeadBytes));
        return frame;
    }

    public async Task CopyAsync(StandbyPlan plan, CancellationToken cancellationToken)
    {
        var (source, start) = (plan.Source.Id, time.GetUtcNow());
        var volumes = string.Join(',', plan.Copies.Select(copy => $"{copy.Name}:{Uri.EscapeDataString(copy.Stamp!.Id)}"));
        using var request = INodeClient.Request("POST", $"/swarmnet/volumes/{plan.Copies[0].Name}/snapshot?volumes={volumes}"
            + $"&period={(long)plan.Policy.Period.TotalMilliseconds}&freeze={(long)plan.Policy.Freeze.TotalMilliseconds}");
        JsonNode? snapshot = null;
        await OnAsync(source, nodes.SendAsync(
            source, request, async (answer, _) => snapshot = await INodeClient.ReadAsync(answer, cancellationToken), cancellationToken));
        var digests = NodeAnswer.Texts(NodeAnswer.At(snapshot, "Digests")).ToList();
        if (digests.Count != plan.Copies.Count)
        {
            throw new ApiException(502, $"{nodes.NameOf(source)} took no snapshot");
        }

        plan.Attempt.HasSnapshot = true;
        plan.Attempt.FrozenMilliseconds = (uint)Math.Min(VolumeCopier.Number(snapshot, "Frozen"), uint.MaxValue);
        var waited = Math.Min(VolumeCopier.Number(snapshot, "Waited"), (time.GetUtcNow() - start).TotalMilliseconds);
        foreach (var (copy, digest) in plan.Copies.Zip(digests))
        {
            var stamp = Convert.ToHexStringLower(plan.StampOf(copy, start.AddMilliseconds(waited)).ToByteArray());
            var like = await VolumeCopier.LikeAsync(nodes, source, copy.Name, cancellationToken);
            var query = $"stamp={stamp}&digest={Uri.EscapeDataString(digest)}&like={like}";
            try
            {
                await JoinAsync(plan, copy.Name, query, cancellationToken);
            }
            catch (CopyException failure) when (failure.Fault == CopyFault.Differs)
            {
                // A program can change a file and keep its size and time.
                await JoinAsync(plan, copy.Name, query + "&thorough=1", cancellationToken);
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

    private Task JoinAsync(StandbyPlan plan, string name, string query, CancellationToken cancellationToken)
    {
        var (source, target) = (plan.Source.Id, plan.Attempt.TargetId);
        return ConnectAsync(source, "send", sender => ConnectAsync(target, $"receive?{query}", async receiver =>
        {
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            Task[] pumps =
            [
                OnAsync(source, PumpAsync(sender, receiver, count => plan.Attempt.Bytes += count, ending.Token)),
                OnAsync(target, PumpAsync(receiver, sender, _ => { }, ending.Token)),
            ];
            try
            {
                // The first failure is the cause of any other. The sender ends only when its connection is closed.
                await await Task.WhenAny(pumps);
                await pumps[1];
            }
            finally
            {
                await ending.CancelAsync();
                await Task.WhenAll(pumps).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }));

        async Task ConnectAsync(string nodeId, string action, Func<Stream, Task> use)
        {
            using var request = INodeClient.Request("POST", $"/swarmnet/volumes/{name}/{action}");
            request.Headers.Connection.Add("Upgrade");
            request.Headers.Upgrade.ParseAdd("tcp");
            await nodes.SendAsync(
                nodeId, request, async (answer, _) => await use(await answer.Content.ReadAsStreamAsync(cancellationToken)),
                cancellationToken);
        }
    }

    private static async Task PumpAsync(Stream from, Stream to, Action<int> passed, CancellationToken cancellationToken)
    {
        var (buffer, isOpen) = (new byte[MaxFrameBytes], to.CanWrite);
        while (true)
        {
            await from.ReadExactlyAsync(buffer.AsMemory(0, HeadBytes), cancellationToken);
            var (status, count) = (BinaryPrimitives.ReadUInt16BigEndian(buffer), BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(2)));
            var bytes = count is >= 0 and <= MaxFrameBytes ? buffer.AsMemory(0, count) : throw new IOException("the transfer broke off");
            await from.ReadExactlyAsync(bytes, cancellationToken);
            if (status == 200)
            {
                return;
            }

            if (status != 0)
            {
                throw CopyException.OfNode(status, NodeAnswer.Sentence(Encoding.UTF8.GetString(bytes.Span)));
            }

            try
            {
                await (isOpen ? to.WriteAsync(bytes, cancellationToken) : ValueTask.CompletedTask);
                passed(count);
            }
            catch (IOException)
            {
                // The other node has ended, and its last frame says why.
                isOpen = false;
            }
        }
    }
}
