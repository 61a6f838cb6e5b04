using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using SwarmNet.Engine.Tests;
using SwarmNet.EngineApi.Logs;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Streams;
using SwarmNet.EngineApi.Tests.Server;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Portable;
using static SwarmNet.EngineApi.Tests.Reach.TwoNodes;

namespace SwarmNet.EngineApi.Tests.Reach;

/// <summary>What a client of Docker's API learns when a process's stream ends, is left, or is cut.</summary>
[TestFixture]
[CancelAfter(120_000)]
internal sealed class BrokenStreamTests
{
    private const string Create = "/containers/aaaaaaaaaaaa/exec";
    private const string Cat = """{"Cmd":["cat"],"AttachStdin":true}""";
    private const string Head = "HTTP/1.1 101 UPGRADED\r\nContent-Type: application/vnd.docker.multiplexed-stream\r\n"
        + "Connection: Upgrade\r\nUpgrade: tcp\r\n";

    private static readonly byte[] s_line = LogFrame.Of(LogFrame.Stdout, "row 1\n"u8);
    private static readonly byte[] s_error = LogFrame.Of(LogFrame.SystemError, Encoding.UTF8.GetBytes(BrokenStreamException.Text));

    [Test]
    public async Task A_client_that_closes_its_connection_and_polls_gets_null_and_then_the_real_code()
    {
        await using var nodes = await StartAsync(isHostile: true);
        var id = $"{new string('e', 64)}-worker";
        var client = await nodes.HijackAsync($"/exec/{id}/start");
        await using var node = await nodes.AcceptAsync();
        await node.WriteAsync(Encoding.ASCII.GetBytes(Head + "\r\n"), Limit);
        await HeadAsync(client);
        await client.DisposeAsync();
        await Eventually.UntilAsync(() => Directory.GetFiles(Path.ChangeExtension(nodes.Api.Socket, "execs")).Length == 0, Limit);

        foreach (var code in (string[])["null", "3"])
        {
            var asking = nodes.Api.SendAsync("GET", $"/exec/{id}/json");
            await nodes.AnswerAsync($"HTTP/1.1 200 OK\r\n\r\n{{\"ExitCode\":{code}}}");
            Assert.That((await asking).Body, Does.Contain($"\"ExitCode\":{code}"));
        }
    }

    [Test]
    public async Task A_cut_tunnel_gives_an_error_frame_and_no_exit_code_though_the_process_ends_well()
    {
        await using var nodes = await StartAsync();
        var id = JsonNode.Parse((await nodes.Api.SendAsync("POST", Create, Cat)).Body)!["Id"];
        await using var client = await nodes.HijackAsync($"/exec/{id}/start");
        await HeadAsync(client);

        nodes.Manager.Endpoint.Items.Get<NodeTunnels>()!.Dispose();

        Assert.That(await RestAsync(client), Is.EqualTo(s_error));
        var (status, body, _) = await nodes.Api.SendAsync("GET", $"/v1.41/exec/{id}/json");
        Assert.That((status, JsonNode.Parse(body)!["code"]!.ToString()), Is.EqualTo((502, "StreamBroken")));
    }

    /// <summary>The node closes after each possible number of bytes. Only after the last is the stream whole.</summary>
    [Test]
    public async Task A_node_that_stops_early_gives_the_client_whole_frames_and_an_error()
    {
        byte[] marked = [0, 0, 0, (byte)s_line.Length, .. s_line, 0, 0, 0, 0];
        await using var nodes = await StartAsync(isHostile: true);
        for (var count = 0; count <= marked.Length; count++)
        {
            await using var client = await nodes.HijackAsync("/containers/aaaaaaaaaaaa/attach");
            await using (var node = await nodes.AcceptAsync())
            {
                Assert.That(await HeadAsync(node), Does.Contain(MarkedStream.Header));
                byte[] answer = [.. Encoding.ASCII.GetBytes($"{Head}{MarkedStream.Header}: 1\r\n\r\n"), .. marked[..count]];
                await node.WriteAsync(answer, Limit);
            }

            await HeadAsync(client);
            byte[] expected = [.. count >= 4 + s_line.Length ? s_line : [], .. count < marked.Length ? s_error : []];
            Assert.That(await RestAsync(client), Is.EqualTo(expected), $"after {count} bytes");
        }
    }

    [Test]
    public async Task A_stream_of_another_engine_is_broken_if_that_engine_has_stopped([Values] bool stops)
    {
        var other = await TestEngine.StartAsync(null, options => options with { Containers = new FakeContainers(ContainerTests.Running) });
        await using var engine = await TestEngine.StartAsync(
            null, options => options with { Networks = null, OtherEngine = new OtherEngine(other.Socket, "28.0", "1.48") });
        var id = JsonNode.Parse((await engine.SendAsync("POST", Create, Cat)).Body)!["Id"];
        await using var client = await HijackAsync(engine, $"/exec/{id}/start");
        await HeadAsync(client);

        await (stops ? other.DisposeAsync() : client.WriteAsync("exit\n"u8.ToArray(), Limit));

        Assert.That(await RestAsync(client), Is.EqualTo(stops ? s_error : LogFrame.Of(LogFrame.Stderr, "bye\n"u8)));
        Assert.That((await engine.SendAsync("GET", $"/exec/{id}/json")).Status, Is.EqualTo(stops ? 502 : 200));
        await (stops ? default : other.DisposeAsync());
    }

    [Test]
    public void The_next_daemon_knows_the_streams_that_were_open_and_forgets_the_oldest()
    {
        using var folder = new TemporaryFolder();
        using var first = new ExecStreams(folder["execs"], default);
        Assert.That((first.TryOpen("ended"), first.TryOpen("cut"), first.TryOpen("cut")), Is.EqualTo((true, true, false)));
        first.Close("ended");
        Assert.That(IsBroken(first, "cut"), Is.False, "it is still open");

        using var next = new ExecStreams(folder["execs"], default);
        Assert.That((IsBroken(next, "ended"), IsBroken(next, "cut"), next.TryOpen("cut")), Is.EqualTo((false, true, false)));
        for (var number = 0; number < ExecStreams.MaxBroken; number++)
        {
            next.MarkBroken($"{number}");
        }

        Assert.That((IsBroken(next, "cut"), IsBroken(next, "0"), File.Exists(folder["execs/cut"])), Is.EqualTo((false, true, false)));
    }

    private static bool IsBroken(ExecStreams execs, string id)
    {
        try
        {
            execs.RefuseIfBroken(new DefaultHttpContext { Request = { Method = "GET", Path = $"/v1.41/exec/{id}/json" } }.Request);
            return false;
        }
        catch (ApiException error) when (error.Code == ErrorCode.StreamBroken)
        {
            return true;
        }
    }

    private static async Task<byte[]> RestAsync(NetworkStream client)
    {
        using var rest = new MemoryStream();
        await client.CopyToAsync(rest, Limit);
        return rest.ToArray();
    }
}
