using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using SwarmNet.Ca;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>The limits at their edges, without a socket.</summary>
[CancelAfter(30_000)]
public sealed class CallerLimitsTests
{
    [Test]
    public async Task A_node_has_its_calls_and_takes_none_from_others()
    {
        var limits = new CallerLimits(TimeProvider.System);
        var end = new TaskCompletionSource();
        var calls = Enumerable.Range(0, CallerLimits.NodeCalls).Select(_ => StatusAsync(limits, Node("greedy"), end.Task)).ToList();
        Assert.That(await StatusAsync(limits, Node("greedy"), Task.CompletedTask), Is.EqualTo("8"), "ResourceExhausted");
        Assert.That(await StatusAsync(limits, Node("other"), Task.CompletedTask), Is.Empty);
        Assert.That(calls.Exists(call => call.IsCompleted), Is.False);
        end.SetResult();
        Assert.That(await Task.WhenAll(calls), Has.All.Empty);
        Assert.That(await StatusAsync(limits, Node("greedy"), Task.CompletedTask), Is.Empty);
    }

    [Test]
    public async Task Strangers_take_turns_by_their_address()
    {
        var limits = new CallerLimits(TimeProvider.System);
        var (running, end) = (0, new TaskCompletionSource());
        var calls = Enumerable.Range(0, CallerLimits.StrangerCalls + CallerLimits.StrangerCallsWaiting).Select(_ => StatusAsync(limits, Stranger("192.0.2.1"), end.Task, () => running++)).ToList();
        Assert.That(running, Is.EqualTo(CallerLimits.StrangerCalls));
        Assert.That(await StatusAsync(limits, Stranger("192.0.2.1"), Task.CompletedTask), Is.EqualTo("8"), "ResourceExhausted");
        Assert.That(await StatusAsync(limits, Stranger("192.0.2.2"), Task.CompletedTask), Is.Empty);
        end.SetResult();
        Assert.That(await Task.WhenAll(calls), Has.All.Empty, "who waited had its turn");
    }

    [TestCase(true, CallerLimits.NodeConnections)]
    [TestCase(false, CallerLimits.AllStrangerConnections)]
    public async Task Connections_are_bounded_for_a_node_and_for_all_strangers_together(bool isNode, int limit)
    {
        var (served, end) = (0, new TaskCompletionSource());
        var connect = new CallerLimits(TimeProvider.System).Connect(_ =>
        {
            served++;
            return end.Task;
        });
        var connections = Enumerable.Range(1, limit + 1).Select(ConnectAsync).ToList();
        Assert.That((served, connections[^1].IsCompleted), Is.EqualTo((limit, true)));
        end.SetResult();
        await Task.WhenAll(connections);
        await ConnectAsync(1);
        Assert.That(served, Is.EqualTo(limit + 1));

        Task ConnectAsync(int address)
        {
            var connection = new DefaultConnectionContext { RemoteEndPoint = new IPEndPoint(address, 1) };
            connection.Features.Set(isNode ? Node("greedy").Caller : null);
            return connect(connection);
        }
    }

    private static ForwardedCall Node(string id) => new(new PeerIdentity("swarm", SwarmRoles.Worker, id), new IPEndPoint(IPAddress.Loopback, 1));

    private static ForwardedCall Stranger(string address) => new(null, new IPEndPoint(IPAddress.Parse(address), 1));

    /// <summary>The gRPC status that a call was refused with; empty when it was made.</summary>
    private static async Task<string> StatusAsync(CallerLimits limits, ForwardedCall caller, Task call, Action? began = null)
    {
        var http = new DefaultHttpContext();
        await limits.InvokeAsync(http, caller, () =>
        {
            began?.Invoke();
            return call;
        });
        return http.Response.Headers["grpc-status"].ToString();
    }
}
