using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Tests.Reach;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>The routes that take over their connection, with requests as other clients than Docker's send them.</summary>
[TestFixture]
[CancelAfter(60_000)]
internal sealed class RequestShapeTests
{
    public enum Way { Direct, OtherEngine, OtherNode }

    public enum Shape { NoBody, Length, Chunks, ChunksThatNeverCome, BodyThatNeverComes }

    private const string Container = "/v1.41/containers/aaaaaaaaaaaa";

    [Test]
    [Category("Slow")]
    public async Task The_body_of_an_attach_is_not_input([Values] Way way, [Values] Shape shape, [Values] bool isUpgrade) =>
        await ExchangeAsync(way, _ => Task.FromResult(Container + "/attach?stream=1&stdin=1&stdout=1"), shape, isUpgrade);

    [Test]
    public async Task The_body_of_an_exec_is_not_input(
        [Values] Way way, [Values(Shape.NoBody, Shape.Length, Shape.Chunks)] Shape shape, [Values] bool isUpgrade) => await ExchangeAsync(
            way,
            async engine =>
            {
                var created = await engine.SendAsync("POST", Container + "/exec", """{"Cmd":["cat"],"AttachStdin":true}""");
                return $"/v1.41/exec/{JsonNode.Parse(created.Body)!["Id"]}/start";
            },
            shape,
            isUpgrade);

    [TestCase(Shape.Length)]
    [TestCase(Shape.Chunks)]
    public async Task Input_that_comes_together_with_the_body_is_kept(Shape shape)
    {
        await using var engine = await StartAsync();
        await using var client = await ConnectAsync(engine);
        await client.WriteAsync(Encoding.ASCII.GetBytes(Request(Container + "/attach?stream=1&stdin=1&stdout=1", shape, true) + "hello\n"));
        await ReadUntilAsync(client, "\r\n\r\n");
        Assert.That((await ReadUntilAsync(client, "\n"))[8..], Is.EqualTo("HELLO\n"));
    }

    private static Task<TestEngine> StartAsync() => TestEngine.StartAsync(null, options => options with
    {
        Containers = new FakeContainers(ContainerTests.Running with
        {
            Config = ContainerTests.Running.Config with { Spec = new ContainerSpec { Image = "busybox", OpenStdin = true } },
        }),
    });

    private static async Task ExchangeAsync(Way way, Func<TestEngine, Task<string>> pathOf, Shape shape, bool isUpgrade)
    {
        await using var nodes = way == Way.OtherNode ? await TwoNodes.StartAsync() : null;
        await using var own = nodes is null ? await StartAsync() : null;
        await using var front = way != Way.OtherEngine ? null : await TestEngine.StartAsync(
            null, options => options with { Networks = null, OtherEngine = new OtherEngine(own!.Socket, "20.10", "1.41") });
        var engine = front ?? own ?? nodes!.Api;
        var request = Request(await pathOf(engine), shape, isUpgrade);
        await using var client = await ConnectAsync(engine);
        await client.WriteAsync(Encoding.ASCII.GetBytes(request));

        Assert.That(await ReadUntilAsync(client, "\r\n\r\n"), Does.StartWith(isUpgrade ? "HTTP/1.1 101" : "HTTP/1.1 200"));
        await client.WriteAsync("hello\n"u8.ToArray());
        Assert.That(await ReadUntilAsync(client, "\n"), Is.EqualTo("\u0001\0\0\0\0\0\0\u0006HELLO\n"));
        client.Socket.Shutdown(SocketShutdown.Send);
    }

    private static string Request(string path, Shape shape, bool isUpgrade) =>
        $"POST {path} HTTP/1.1\r\nHost: d\r\nContent-Type: application/json\r\n"
        + (isUpgrade ? "Connection: Upgrade\r\nUpgrade: tcp\r\n" : "")
        + shape switch
        {
            Shape.Length => "Content-Length: 15\r\n\r\n{\"stream\":true}",
            Shape.Chunks => "Transfer-Encoding: chunked\r\n\r\na\r\n{\"stream\":\r\n5;x=y\r\ntrue}\r\n0\r\n\r\n",
            Shape.ChunksThatNeverCome => "Transfer-Encoding: chunked\r\n\r\n",
            Shape.BodyThatNeverComes => "Content-Length: 1000\r\n\r\n",
            _ => "\r\n",
        };

    private static async Task<NetworkStream> ConnectAsync(TestEngine engine)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(engine.Socket));
        return new NetworkStream(socket, ownsSocket: true);
    }

    private static async Task<string> ReadUntilAsync(Stream stream, string end)
    {
        var (text, one) = ("", new byte[1]);
        while (!text.EndsWith(end, StringComparison.Ordinal)
            && await stream.ReadAsync(one, TestContext.CurrentContext.CancellationToken) > 0)
        {
            text += (char)one[0];
        }

        return text;
    }
}
