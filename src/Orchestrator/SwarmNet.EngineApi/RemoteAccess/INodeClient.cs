using System.Net.Sockets;
using System.Text.Json.Nodes;
using SwarmNet.Manager;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>A manager as a client of the nodes' Engine API. The daemon puts one into <see cref="ManagerEndpoint.Items"/>.</summary>
internal interface INodeClient
{
    const int MaxAnswerBytes = 16 << 20;

    /// <summary>Cancelled before this daemon's own API stops. A call that fails after that says nothing about its work.</summary>
    CancellationToken Closing { get; }

    /// <summary>The option of a request that has the reach of its declaration.</summary>
    static HttpRequestOptionsKey<ReachLevel?> Declared => new(nameof(Declared));

    static HttpRequestMessage Request(string method, string target, ReachLevel? declared = null)
    {
        var request = new HttpRequestMessage(new HttpMethod(method), "http://node" + target);
        request.Options.Set(Declared, declared);
        return request;
    }

    static async Task<JsonNode?> ReadAsync(HttpResponseMessage answer, CancellationToken cancellationToken)
    {
        await answer.Content.LoadIntoBufferAsync(MaxAnswerBytes, cancellationToken);
        return await answer.Content.ReadAsByteArrayAsync(cancellationToken) is { Length: > 0 } bytes ? NodeAnswer.Parse(bytes) : null;
    }

    /// <inheritdoc cref="AskNode"/>
    Task<JsonNode?> AskAsync(
        string nodeId, string method, string target, JsonNode? body, CancellationToken cancellationToken, ReachLevel? declared = null);

    /// <summary>Hands a good answer, with the socket under it, to <paramref name="take"/>. Throws as <see cref="AskNode"/>.</summary>
    Task SendAsync(
        string nodeId, HttpRequestMessage request, Func<HttpResponseMessage, Socket, Task> take, CancellationToken cancellationToken);

    string NameOf(string nodeId);
}
