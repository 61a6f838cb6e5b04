using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Grpc.Core;
using SwarmNet.Ca;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Manager;
using SwarmNet.Manager.Control;
using SwarmNet.Protocol;
using static SwarmNet.EngineApi.RemoteAccess.INodeClient;

namespace SwarmNet.EngineApi.Reach;

/// <summary>A manager as a client of the nodes' Engine API: one tunnel for each request.</summary>
internal sealed class NodeClient(string ownSocket, TimeProvider time, Func<ClusterAccess> cluster) : INodeClient
{
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(1);

    public NodeClient(EngineApiOptions options, Func<ClusterAccess> cluster)
        : this(options.SocketPath, options.Time, cluster)
    {
    }

    public CancellationToken Closing { get; private init; }

    /// <summary>Gives a manager's port a client for the features' work on the leader.</summary>
    public static void AddTo(ManagerEndpoint port, string ownSocket, CancellationToken closing)
    {
        var store = port.Options.Store;
        var own = new ClusterAccess(store, new ControlApi(store), port.Options.Certificate().Identity.NodeId);
        port.Items.Set<INodeClient>(
            new NodeClient(ownSocket, port.Options.Time, () => own with { Tunnels = port.Items.Get<NodeTunnels>() }) { Closing = closing });
    }

    public async Task<JsonNode?> AskAsync(
        string nodeId, string method, string target, JsonNode? body, CancellationToken cancellationToken, ReachLevel? declared = null)
    {
        using var deadline = new CancellationTokenSource(s_patience, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        using var request = Request(method, target, declared);
        request.Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        try
        {
            JsonNode? json = null;
            await SendAsync(nodeId, request, async (answer, _) => json = await ReadAsync(answer, ending.Token), ending.Token);
            return json;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ApiException(504, $"node {NameOf(nodeId)} did not answer within {s_patience.TotalSeconds} s");
        }
    }

    public async Task SendAsync(string nodeId, HttpRequestMessage request, Func<HttpResponseMessage, Socket, Task> take, CancellationToken cancellationToken)
    {
        try
        {
            request.Options.TryGetValue(Declared, out var declared);
            var needs = ReachTable.Demand(request.Method.Method, request.RequestUri!.AbsolutePath, declared);
            await using var tunnel = await OpenAsync(nodeId, needs, cancellationToken);
            var connections = 0;
            using var http = new HttpMessageInvoker(new SocketsHttpHandler
            {
                UseProxy = false,
                UseCookies = false,
                AllowAutoRedirect = false,
                MaxResponseDrainSize = 0,
                ActivityHeadersPropagator = null,

                // The handler tries again when a connection ends without a byte.
                ConnectCallback = (_, _) => connections++ == 0 ? ValueTask.FromResult<Stream>(tunnel) : throw new IOException("the connection was closed"),
            });
            using var answer = await http.SendAsync(request, cancellationToken);
            if (!answer.IsSuccessStatusCode && answer.StatusCode != HttpStatusCode.NotModified
                && !(answer.StatusCode == HttpStatusCode.SwitchingProtocols && request.Headers.Upgrade.Count > 0))
            {
                // A redirection or a challenge would be taken for this manager's.
                var message = NodeAnswer.Sentence(NodeAnswer.Text(NodeAnswer.At(await ReadAsync(answer, cancellationToken), "message")));
                var status = (int)answer.StatusCode;
                throw new ApiException(status is >= 400 and < 600 and not 401 ? status : 502, message.Length > 0 ? message : $"node {NameOf(nodeId)} answered with status {status}");
            }

            await take(answer, tunnel.Socket);
        }
        catch (RpcException e)
        {
            throw e.StatusCode == StatusCode.PermissionDenied ? new ApiException(403, e.Reason())
                : new NoAnswerException(503, $"node {NameOf(nodeId)} cannot be reached: {e.Reason()}");
        }
        catch (Exception e) when (e is HttpRequestException or IOException or SocketException or JsonException or ObjectDisposedException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new NoAnswerException(502, $"node {NameOf(nodeId)} gave no usable answer: {NodeAnswer.Sentence(e.Reason())}");
        }
    }

    public string NameOf(string nodeId) => NodeAnswer.NameOf(cluster().View, nodeId);

    public static async Task<NetworkStream> ConnectAsync(string socketPath, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(socketPath), cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task<NetworkStream> OpenAsync(string nodeId, ReachLevel needs, CancellationToken cancellationToken)
    {
        var own = cluster();
        if (nodeId != own.NodeId)
        {
            return await (own.Tunnels ?? throw new ApiException(503, SwarmTexts.Starting)).OpenAsync(nodeId, needs, cancellationToken);
        }

        // To ask itself a node needs neither a leader nor the policy's leave.
        return await ConnectAsync(EngineApiServer.TunnelSocketBeside(ownSocket), cancellationToken);
    }
}
