using System.Net;
using System.Net.Sockets;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Streams;
using SwarmNet.Portable;
using SwarmNet.Protocol;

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

    /// <summary>Answers a request with what the node answers at this path.</summary>
    public static async Task RelayAsync(this NodeClient nodes, ApiRequest request, string nodeId, string path, ReachLevel? declared = null)
    {
        var asked = request.Http.Request;
        ReachTable.Demand(asked.Method, path, declared);
        using var message = INodeClient.Request(asked.Method, path + asked.QueryString, declared);
        var isAttach = ReachTable.Segments(path) is ["containers", _, "attach"];
        if (isAttach || ReachTable.Segments(path) is ["exec", _, "start"])
        {
            message.Headers.Connection.Add("Upgrade");
            message.Headers.Upgrade.ParseAdd("tcp");
            message.Headers.Add(MarkedStream.Header, "1");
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
        var isFramed = answer.Content.Headers.ContentType?.MediaType == HijackedConnection.FramedType;
        using var client = await HijackedClient.TakeAsync(request, isFramed, skipsBody);
        var output = ProcessRelay.ReaderOf(new MarkedStream(node));
        await client.EndAsync(await ProcessRelay.RunAsync(client, output, node, socket));
    }
}
