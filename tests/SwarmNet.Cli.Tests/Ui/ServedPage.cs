using System.Net;
using System.Net.WebSockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Ui;

namespace SwarmNet.Cli.Tests.Ui;

/// <summary>The page's server before a canned engine, and a client that behaves as the page does unless a test says otherwise.</summary>
internal sealed class ServedPage : IAsyncDisposable
{
    private readonly TestAuthority _authority = new();
    private readonly HttpClient _http;
    private PageServer _server = null!;

    private ServedPage() => _http = new(new SocketsHttpHandler
    {
        UseProxy = false,
        SslOptions = { CertificateChainPolicy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck, CustomTrustStore = { _authority.Certificate } } },
    });

    public CannedEngine Engine { get; } = new();

    /// <summary>The secret in the last line that the server has printed.</summary>
    public string Link { get; private set; } = "";

    public string Session { get; set; } = "none";

    public static async Task<ServedPage> StartAsync(bool hasLogin = false, bool mayWrite = true, string? role = "admin", TimeProvider? time = null)
    {
        var page = new ServedPage();
        if (role is not null)
        {
            page.Engine.On("GET /swarmnet/whoami", $$"""{"Role":"{{role}}"}""");
        }

        page._server = await PageServer.StartAsync(new(new EngineHost("unix", page.Engine.Path, 0) { Token = "own" }, new(IPAddress.Loopback, 0), line => page.Link = line.Split('=')[^1])
        {
            Tls = hasLogin ? new() { ServerCertificate = page._authority.Issue("127.0.0.1") } : null,
            MayWrite = mayWrite,
            Time = time ?? TimeProvider.System,
        });
        return page;
    }

    public async Task<int> SignInAsync(string? secret = null)
    {
        var answer = await SendAsync("POST /session", new JsonObject { ["Secret"] = secret ?? Link });
        Session = answer.Status == 200 ? Json.Parse(answer.Body).Text("Session") : Session;
        return answer.Status;
    }

    /// <param name="line">Method and target.</param>
    /// <param name="body">Sent as its text.</param>
    /// <param name="headers">Each <c>Name: value</c>, in the place of the page's; a name alone leaves that header out.</param>
    public async Task<(int Status, string Body, string Headers)> SendAsync(string line, object? body = null, params string[] headers)
    {
        var target = new Uri(_server.Origin + line.Split(' ')[1], new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var request = new HttpRequestMessage(new(line.Split(' ')[0]), target) { Content = body is null ? null : new StringContent($"{body}") };
        foreach (var header in headers.Concat([$"Origin: {_server.Origin}", $"Swarmnet-Session: {Session}"]).Select(text => text.Split(": ")).DistinctBy(pair => pair[0]).Where(pair => pair.Length == 2))
        {
            request.Headers.Add(header[0], header[1]);
        }

        using var response = await _http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync(), $"{response.Headers}{response.Content.Headers}");
    }

    public async Task<ClientWebSocket> OpenTerminalAsync(string? origin = null)
    {
        var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Origin", origin ?? _server.Origin);
        socket.Options.AddSubProtocol("terminal");
        socket.Options.AddSubProtocol(Session);
        await socket.ConnectAsync(new Uri($"ws{_server.Origin[4..]}/api/terminal/t1"), _http, CancellationToken.None);
        return socket;
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _server.DisposeAsync();
        Engine.Dispose();
        _authority.Dispose();
    }
}
