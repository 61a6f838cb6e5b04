using System.Globalization;
using System.Net.Sockets;
using System.Text;
using SwarmNet.Engine;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Standbys;

namespace SwarmNet.Features.Volumes.Api;

/// <summary>One node's end of a <see cref="SnapshotTransfer"/>. It takes the request's connection for <see cref="NodeFrames"/>.</summary>
internal sealed class TransferEnd(ApiRequest request, TimeProvider time)
{
    private static readonly TimeSpan s_progressPeriod = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_lingerTime = TimeSpan.FromSeconds(5);

    private HijackedConnection _leader = null!;
    private Stream? _link;
    private long _unreported;

    /// <summary>Where this end waits for the other, if it does.</summary>
    public int? Port { get; init; }

    /// <param name="open">Opens the direct connection; null if the leader relays.</param>
    /// <param name="run">Talks to the other node, and returns the last word for the leader.</param>
    public async Task RunAsync(Func<CancellationToken, Task<Stream>>? open, Func<RsyncPeer, CancellationToken, Task<string>> run)
    {
        _leader = await HijackedConnection.TakeAsync(request);
        if (open is null)
        {
            var relayed = new RsyncPeer(
                _leader.Input.AsStream(leaveOpen: true),
                async (bytes, token) => await _leader.Output.WriteAsync(NodeFrames.Of(NodeFrames.Data, bytes.Span), token));
            await TellOutcomeAsync(run(relayed, request.Aborted));
        }
        else
        {
            await RunDirectAsync(open, run);
        }

        await _leader.CloseAsync();
    }

    private async Task RunDirectAsync(Func<CancellationToken, Task<Stream>> open, Func<RsyncPeer, CancellationToken, Task<string>> run)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(request.Aborted);
        var (closing, running) = (WatchLeaderAsync(), Task.Run(TalkAsync, CancellationToken.None));
        try
        {
            await (Port is { } port ? TellAsync(NodeFrames.Port, port.ToString(CultureInfo.InvariantCulture)) : Task.CompletedTask);
            while (!running.IsCompleted && !ending.IsCancellationRequested)
            {
                await Task.WhenAny(running, Task.Delay(s_progressPeriod, time, ending.Token));
                if (Interlocked.Exchange(ref _unreported, 0) is > 0 and var bytes)
                {
                    await TellAsync(NodeFrames.Sent, bytes.ToString(CultureInfo.InvariantCulture));
                }
            }

            if (!ending.IsCancellationRequested)
            {
                // The link stays open until the leader has heard this, or the other node would report a broken link as the cause.
                await TellOutcomeAsync(running);
                await Task.WhenAny(closing, Task.Delay(s_lingerTime, time, ending.Token));
            }
        }
        finally
        {
            await ending.CancelAsync();
            await Task.WhenAll(closing, running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await (_link?.DisposeAsync() ?? ValueTask.CompletedTask);
        }

        // The leader sends nothing, and gives the transfer up by closing its connection.
        async Task WatchLeaderAsync()
        {
            await _leader.Input.CopyToAsync(Stream.Null, ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await ending.CancelAsync();
        }

        async Task<string> TalkAsync()
        {
            try
            {
                _link = await open(ending.Token);
                return await run(new RsyncPeer(_link, WriteAsync), ending.Token);
            }
            catch (Exception e) when ((_link is null && e is ApiException) || e.InnerException is SocketException)
            {
                throw new CopyException(e.Message, CopyFault.NoLink);
            }
        }
    }

    private async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        await _link!.WriteAsync(bytes, cancellationToken);
        await _link.FlushAsync(cancellationToken);
        Interlocked.Add(ref _unreported, bytes.Length);
    }

    private async Task TellOutcomeAsync(Task<string> running)
    {
        int status;
        string message;
        try
        {
            (status, message) = (NodeFrames.Done, await running);
        }
        catch (Exception e) when (e is ApiException or IOException or ContainerException)
        {
            (status, message) = ((e as ApiException)?.Status ?? 500, NodeAnswer.Sentence(e.Message));
        }

        await TellAsync(status, message);
    }

    private async Task TellAsync(int status, string text) =>
        await _leader.Output.WriteAsync(NodeFrames.Of(status, Encoding.UTF8.GetBytes(text)), request.Aborted);
}
