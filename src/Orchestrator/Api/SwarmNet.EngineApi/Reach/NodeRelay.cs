using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using SwarmNet.EngineApi.Http;
using SwarmNet.Features.RemoteAccess;

namespace SwarmNet.EngineApi.Reach;

/// <summary>
/// Passes a client's request on to a node. Unlike the engine behind <see cref="Passing.EngineTunnel"/> a node is not trusted, so both heads are written anew: it sees
/// no credentials, and cannot speak HTTP to the client in this manager's name.
/// </summary>
internal static class NodeRelay
{
    private const string PathStat = "X-Docker-Container-Path-Stat";

    private static readonly string[] s_types =
        ["application/json", "application/x-tar", "text/plain", "application/vnd.docker.raw-stream", "application/vnd.docker.multiplexed-stream"];

    private static readonly TimeSpan s_probePeriod = TimeSpan.FromSeconds(1);

    /// <summary>Answers a request with what the node answers at this path.</summary>
    public static async Task RelayAsync(this NodeClient nodes, ApiRequest request, string nodeId, string path)
    {
        var asked = request.Http.Request;
        ReachTable.Demand(asked.Method, path);
        using var message = INodeClient.Request(asked.Method, path + asked.QueryString);
        var isAttach = ReachTable.Segments(path) is ["containers", _, "attach"];
        if (isAttach || ReachTable.Segments(path) is ["exec", _, "start"])
        {
            message.Headers.Connection.Add("Upgrade");
            message.Headers.Upgrade.ParseAdd("tcp");
        }

        if (request.HasBody && !isAttach)
        {
            message.Content = new StreamContent(request.UnlimitedBody()) { Headers = { ContentLength = asked.ContentLength } };
            message.Content.Headers.TryAddWithoutValidation("Content-Type", asked.ContentType);

            // Only so is a refusal read while an archive is being sent.
            message.Headers.ExpectContinue = asked.Method == "PUT";
        }

        await nodes.SendAsync(
            nodeId,
            message,
            (answer, socket) => answer.StatusCode == HttpStatusCode.SwitchingProtocols
                ? JoinAsync(request, answer, socket, skipsBody: isAttach) : CopyAsync(request, answer),
            request.Aborted);
    }

    private static async Task CopyAsync(ApiRequest request, HttpResponseMessage answer)
    {
        var response = request.Http.Response;
        response.StatusCode = (int)answer.StatusCode;
        response.ContentType = Array.Find(s_types, type => type == answer.Content.Headers.ContentType?.MediaType) ?? "application/octet-stream";
        if (answer.Headers.TryGetValues(PathStat, out var stat))
        {
            response.Headers[PathStat] = stat.First();
        }

        await response.Body.FlushAsync(request.Aborted);
        await answer.Content.CopyToAsync(response.Body, request.Aborted);
    }

    private static async Task JoinAsync(ApiRequest request, HttpResponseMessage answer, Socket socket, bool skipsBody)
    {
        var node = await answer.Content.ReadAsStreamAsync(request.Aborted);
        var client = await HijackedConnection.TakeAsync(request, skipsBody: skipsBody);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(request.Aborted);
        Task[] ways = [node.CopyToAsync(client.Output, ending.Token), SendInputAsync(request.Http, client, node, socket, ending.Token)];

        // However one of the two has gone, that ends it for the other.
        await Task.WhenAny(ways);
        await ending.CancelAsync();
        await Task.WhenAll(ways).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await client.CloseAsync();
    }

    /// <summary>Ends when the client is gone. That reads as a closed half does, and would keep its tunnel while the process is silent: an empty write tells them apart.</summary>
    private static async Task SendInputAsync(HttpContext http, HijackedConnection client, Stream node, Socket socket, CancellationToken cancellationToken)
    {
        var own = http.Features.Get<IConnectionSocketFeature>()!.Socket;
        if (own.AddressFamily != AddressFamily.Unix)
        {
            own.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            own.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 60);
        }

        await client.Input.CopyToAsync(node, cancellationToken);
        socket.Shutdown(SocketShutdown.Send);
        while (true)
        {
            await Task.Delay(s_probePeriod, cancellationToken);
            await own.SendAsync(ReadOnlyMemory<byte>.Empty, cancellationToken);
        }
    }
}
