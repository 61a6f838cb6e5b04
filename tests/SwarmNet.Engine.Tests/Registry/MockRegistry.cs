using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Engine.Tests.Images;

namespace SwarmNet.Engine.Tests.Registry;

/// <summary>A registry on loopback that has one image under every name, and misbehaves as the test says.</summary>
internal sealed class MockRegistry : IAsyncDisposable
{
    public static readonly byte[] Layer = new TarBuilder().File("hello", "1").ToArray();

    public static readonly byte[] Config = Encoding.UTF8.GetBytes(
        $$"""{"os":"linux","architecture":"s390x","rootfs":{"type":"layers","diff_ids":["{{ImageStore.Digest(Layer)}}"]} }""");

    private static readonly byte[] s_manifest = Encoding.UTF8.GetBytes($$"""
        {"config":{"digest":"{{ImageStore.Digest(Config)}}"},
         "layers":[{"mediaType":"tar","digest":"{{ImageStore.Digest(Layer)}}","size":{{Layer.Length}}}]}
        """);

    private readonly WebApplication _server;

    /// <param name="intercept">Gets each request and what it is for; returns true when it has answered.</param>
    public MockRegistry(Func<HttpContext, string, Task<bool>>? intercept = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _server = builder.Build();
        _server.Run(async http =>
        {
            var path = http.Request.Path.Value!;
            var (part, body) = path.EndsWith(ImageStore.Digest(Layer), StringComparison.Ordinal) ? ("layer", Layer)
                : path.EndsWith(ImageStore.Digest(Config), StringComparison.Ordinal) ? ("config", Config)
                : (path.Contains("/manifests/", StringComparison.Ordinal) ? "manifest" : path, s_manifest);
            Requests.Enqueue(part + http.Request.QueryString);
            if (intercept is null || !await intercept(http, part))
            {
                await http.Response.Body.WriteAsync(body);
            }
        });
        _server.Start();
        Address = new Uri(_server.Urls.Single());
    }

    public Uri Address { get; }

    public ConcurrentQueue<string> Requests { get; } = new();

    /// <summary>Options that reach nothing outside: no proxy, and no name but <c>localhost</c> resolves.</summary>
    public static RegistryOptions Options(TimeProvider time) => new()
    {
        Time = time,
        Proxy = new EnvironmentProxy(_ => null),
        Resolve = (name, _) => Task.FromResult<IPAddress[]>(name == "localhost" ? [IPAddress.Loopback] : []),
    };

    /// <summary>Holds a port that refuses connections.</summary>
    public static Socket ClosedPort()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();
}
