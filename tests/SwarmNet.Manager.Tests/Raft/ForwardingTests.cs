using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace SwarmNet.Manager.Raft;

/// <summary>A request that one server passes on to another.</summary>
[CancelAfter(30_000)]
public sealed class ForwardingTests
{
    /// <summary>What a server has checked must be what the next one serves: a path is decoded once, however often it was encoded.</summary>
    [TestCase("/plain/v1.47/services")]
    [TestCase("/%2573warmnet.api/v1.47/swarm")]
    [TestCase("/%252573warmnet.api")]
    [TestCase("/a/%252e%252e/b")]
    [TestCase("/a/%252E%252E%252Fb")]
    [TestCase("/a%2Fb/c")]
    [TestCase("/a%252Fb/c")]
    [TestCase("/a%5C..%5Cb")]
    [TestCase("/a%3Fb%23c%253Fd")]
    [TestCase("/%C3%BC%20%FF")]
    [TestCase("/a;b=c,d@e:f$g&h+i!*'()")]
    public async Task The_path_arrives_as_the_first_server_saw_it(string target, CancellationToken cancellationToken)
    {
        var (first, second) = ("", "");
        await using var back = await StartAsync(http =>
        {
            second = http.Request.Path.Value! + http.Request.QueryString;
            return Task.CompletedTask;
        });
        using var next = To(back);
        await using var front = await StartAsync(async http =>
        {
            first = http.Request.Path.Value! + http.Request.QueryString;
            Assert.That(await HttpForwarding.TryForwardAsync(next, http, http.Request.Path.Value!, http.Request.QueryString), Is.True);
        });
        using var client = To(front);
        using var response = await client.SendAsync(Request(HttpMethod.Get, target + "?a=%2573&b"), cancellationToken);
        Assert.That(response.StatusCode, Is.EqualTo(HttpStatusCode.OK));
        Assert.That(first, Does.EndWith("?a=%2573&b"));
        Assert.That(second, Is.EqualTo(first));
    }

    /// <summary>Somebody who follows a quiet log gets each line when it is written, and hears how the stream ended.</summary>
    [Test]
    public async Task A_quiet_stream_flows_and_ends_with_its_trailers(CancellationToken cancellationToken)
    {
        var more = new TaskCompletionSource();
        await using var back = await StartAsync(async http =>
        {
            await http.Response.WriteAsync("one", cancellationToken);
            await http.Response.Body.FlushAsync(cancellationToken);
            await more.Task;
            http.Response.AppendTrailer("grpc-status", "10");
        });
        using var next = To(back);
        await using var front = await StartAsync(async http => await HttpForwarding.TryForwardAsync(next, http, "/", default));
        using var client = To(front);
        using var response = await client.SendAsync(Request(HttpMethod.Get, "/"), cancellationToken);
        await using var body = await response.Content.ReadAsStreamAsync(cancellationToken);
        var buffer = new byte[10];
        Assert.That(await body.ReadAsync(buffer, cancellationToken), Is.EqualTo(3));
        more.SetResult();
        Assert.That(await body.ReadAsync(buffer, cancellationToken), Is.Zero);
        Assert.That(response.TrailingHeaders.GetValues("grpc-status"), Is.EqualTo(new[] { "10" }));
    }

    /// <summary>grpc-go reads a status only from a HEADERS frame that ends the stream. .NET's client hides the difference.</summary>
    [Test]
    public async Task A_gRPC_error_without_a_message_stays_one_frame(CancellationToken cancellationToken)
    {
        await using var back = await StartAsync(http =>
        {
            (http.Response.ContentType, http.Response.Headers.GrpcStatus) = ("application/grpc", "5");
            return Task.CompletedTask;
        });
        using var next = To(back);
        await using var front = await StartAsync(async http => await HttpForwarding.TryForwardAsync(next, http, "/", default));

        var (direct, forwarded) = (await FirstHeadersAsync(back, cancellationToken), await FirstHeadersAsync(front, cancellationToken));

        Assert.That(direct.EndsStream);
        Assert.That(forwarded.EndsStream);
        Assert.That(forwarded.Block, Does.Contain("grpc-status\u00015"));
    }

    /// <summary>Whoever was not reached has seen nothing, so the request, with its body, goes to another one.</summary>
    [Test]
    public async Task What_reached_nobody_may_be_passed_to_another(CancellationToken cancellationToken)
    {
        await using var back = await StartAsync(async http => await http.Request.Body.CopyToAsync(http.Response.Body, cancellationToken));
        using var nobody = new HttpMessageInvoker(new SocketsHttpHandler { ConnectCallback = (_, _) => throw new IOException("nobody is there") });
        using var next = To(back);
        await using var front = await StartAsync(async http =>
        {
            Assert.That(await HttpForwarding.TryForwardAsync(nobody, http, "/", default), Is.False);
            Assert.That(await HttpForwarding.TryForwardAsync(next, http, "/", default), Is.True);
        });
        using var client = To(front);
        using var request = Request(HttpMethod.Post, "/");
        request.Content = new StringContent("the body");
        using var response = await client.SendAsync(request, cancellationToken);
        Assert.That(await response.Content.ReadAsStringAsync(cancellationToken), Is.EqualTo("the body"));
    }

    /// <summary>Kestrel uses a stream's objects again, so a read that is left behind could take the body of another request.</summary>
    [Test]
    public async Task Nothing_reads_the_body_after_an_early_end([Values] bool isAborted, CancellationToken cancellationToken)
    {
        await using var back = await StartAsync(async http =>
        {
            await http.Request.Body.ReadExactlyAsync(new byte[1], cancellationToken);
            if (isAborted)
            {
                http.Abort();
            }
        });
        using var next = To(back);
        var body = new Pipe(new PipeOptions(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));
        var asked = new DefaultHttpContext { Request = { Method = "POST", Body = body.Reader.AsStream() } };
        asked.Features.Set<IHttpRequestBodyDetectionFeature>(new HasBody());
        await body.Writer.WriteAsync("a"u8.ToArray(), cancellationToken);

        Task forwarding = HttpForwarding.TryForwardAsync(next, asked, "/", default);
        await forwarding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await body.Writer.WriteAsync("later"u8.ToArray(), cancellationToken);

        Assert.That(forwarding.IsFaulted, Is.EqualTo(isAborted));
        Assert.That(body.Reader.TryRead(out var left) ? left.Buffer.Length : 0, Is.EqualTo("later".Length));
    }

    [Test]
    public async Task A_server_whose_host_is_silent_was_not_reached()
    {
        using var silent = new HttpMessageInvoker(new SocketsHttpHandler
        {
            ConnectTimeout = TimeSpan.FromMilliseconds(1),
            ConnectCallback = async (_, token) => await new TaskCompletionSource<Stream>().Task.WaitAsync(token),
        });
        var http = new DefaultHttpContext { Request = { Method = "GET" } };
        Assert.That(await HttpForwarding.TryForwardAsync(silent, http, "/", default), Is.False);
    }

    [Test]
    public async Task A_connection_that_was_given_up_counts_as_lost()
    {
        var dropped = new HttpMessageInvoker(new SocketsHttpHandler());
        dropped.Dispose();
        var http = new DefaultHttpContext { Request = { Method = "GET" } };
        await Assert.ThatAsync(() => HttpForwarding.TryForwardAsync(dropped, http, "/", default), Throws.TypeOf<HttpRequestException>());
    }

    [Test]
    public async Task A_session_with_a_silent_leader_ends_when_another_is_elected()
    {
        using var silent = new System.Net.Sockets.TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await using var manager = await Dispatcher.TestManager.StartAsync();
        using var link = new LeaderLink(() => manager.Certificate, new Dispatcher.ManualTime());
        link.Use(new RaftPeer(1, "old", $"{silent.LocalEndpoint}"), 1);
        using var client = new Lifetime();
        var http = new DefaultHttpContext { Request = { Method = "POST" } };
        http.Features.Set<IHttpRequestLifetimeFeature>(client);
        var call = link.TryForwardCallAsync(http, "/docker.swarmkit.v1.Dispatcher/Session", new(null, new(IPAddress.Loopback, 1)));

        link.Use(null, 2);
        await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.That(client.IsCancellationRequested);
    }

    /// <summary>Sends <c>GET /</c> in raw frames (RFC 9113), and returns the first HEADERS frame of the answer.</summary>
    private static async Task<(bool EndsStream, string Block)> FirstHeadersAsync(WebApplication server, CancellationToken cancellationToken)
    {
        const byte Headers = 1, Settings = 4, EndStream = 1, EndHeaders = 4;
        using var client = new System.Net.Sockets.TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, new Uri(server.Urls.Single()).Port, cancellationToken);
        byte[] request =
        [
            .. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8,
            0, 0, 0, Settings, 0, 0, 0, 0, 0,
            0, 0, 6, Headers, EndStream | EndHeaders, 0, 0, 0, 1, 0x82, 0x86, 0x84, 0x01, 1, (byte)'a',
        ];
        await client.GetStream().WriteAsync(request, cancellationToken);
        var head = new byte[9];
        while (true)
        {
            await client.GetStream().ReadExactlyAsync(head, cancellationToken);
            var payload = new byte[(head[1] << 8) | head[2]];
            await client.GetStream().ReadExactlyAsync(payload, cancellationToken);
            if (head[3] == Headers)
            {
                return ((head[4] & EndStream) != 0, System.Text.Encoding.Latin1.GetString(payload));
            }
        }
    }

    private static HttpRequestMessage Request(HttpMethod method, string target) =>
        new(method, new Uri("http://test" + target, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };

    private static HttpMessageInvoker To(WebApplication server)
    {
        var address = new Uri(server.Urls.Single());
        return new HttpMessageInvoker(new SocketsHttpHandler
        {
            ConnectCallback = async (_, token) =>
            {
                var client = new System.Net.Sockets.TcpClient();
                await client.ConnectAsync(address.Host, address.Port, token);
                return client.GetStream();
            },
        });
    }

    private static async Task<WebApplication> StartAsync(RequestDelegate handler)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2));
        var app = builder.Build();
        app.Run(handler);
        await app.StartAsync();
        return app;
    }

    private sealed class HasBody : IHttpRequestBodyDetectionFeature
    {
        public bool CanHaveBody => true;
    }

    private sealed class Lifetime : CancellationTokenSource, IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted { get => Token; set => throw new NotSupportedException(); }

        public void Abort() => Cancel();
    }
}
