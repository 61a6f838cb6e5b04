using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Hosting;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Ui;

/// <summary>Serves the page's files to anybody, and its calls to sessions. Towards the daemon it is an ordinary client.</summary>
internal sealed class PageServer : IAsyncDisposable
{
    private const int MaxConnections = 1024;
    private const int MaxLoginBytes = 1024;

    private readonly WebApplication _application;
    private readonly PageOptions _options;
    private readonly PageSessions _sessions;

    private PageServer(WebApplication application, PageOptions options)
    {
        (_application, _options) = (application, options);
        _sessions = new PageSessions(options, link => options.Say($"The link was used. For another browser: {Origin}/#link={link}"));
    }

    /// <summary>Such as <c>http://127.0.0.1:40123</c>.</summary>
    public string Origin => _application.Urls.Single();

    /// <summary>Listens, and says where.</summary>
    public static async Task<PageServer> StartAsync(PageOptions options)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = "/" });
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel => Configure(kestrel, options));
        var application = builder.Build();
        var server = new PageServer(application, options);
        application.UseWebSockets(new WebSocketOptions { KeepAliveInterval = TimeSpan.FromSeconds(30), KeepAliveTimeout = TimeSpan.FromSeconds(60) });
        application.Run(server.HandleAsync);
        application.Lifetime.ApplicationStopping.Register(server._sessions.EndAll);
        try
        {
            await application.StartAsync();
        }
        catch (Exception error) when (error is IOException or SocketException)
        {
            await application.DisposeAsync();
            throw new CliException($"cannot listen on {options.Address}: {error.GetBaseException().Message}");
        }

        var rights = options.MayWrite ? "" : " (read-only; --write allows changes)";
        options.Say(options.Tls is null ? $"This link works once{rights}: {server.Origin}/#link={server._sessions.Link}" : $"Sign in with an access token{rights}: {server.Origin}/");
        return server;
    }

    /// <summary>Ends with SIGINT or SIGTERM.</summary>
    public Task WaitForSignalAsync() => _application.WaitForShutdownAsync();

    public async ValueTask DisposeAsync()
    {
        await _application.StopAsync();
        await _application.DisposeAsync();
    }

    private static void Configure(KestrelServerOptions kestrel, PageOptions options)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxConcurrentConnections = kestrel.Limits.MaxConcurrentUpgradedConnections = MaxConnections;
        kestrel.Limits.MaxRequestBodySize = MaxLoginBytes;
        kestrel.Limits.KeepAliveTimeout = kestrel.Limits.RequestHeadersTimeout = TimeSpan.FromSeconds(15);
        kestrel.Listen(options.Address, listen =>
        {
            listen.Protocols = HttpProtocols.Http1;
            if (options.Tls is { } tls)
            {
                listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(tls) });
            }
        });
    }

    private static int? StatusOf(Exception error) => error switch
    {
        EngineException refusal => refusal.Status,
        Microsoft.AspNetCore.Http.BadHttpRequestException refusal => refusal.StatusCode,
        CliException or ComposeException or JsonException => 400,
        EngineUnreachableException or HttpRequestException or IOException or WebSocketException => 502,
        OperationCanceledException => 504,
        _ => null,
    };

    private async Task HandleAsync(HttpContext http)
    {
        PageFiles.Protect(http.Response);
        try
        {
            RequireOwnOrigin(http.Request);
            await (http.Request.Path.Value!.Split('/') switch
            {
                ["", "session"] when http.Request.Method == "POST" => SignInAsync(http),
                ["", "api", .. var path] => CallAsync(http, path),
                _ => PageFiles.ServeAsync(http),
            });
        }
        catch (Exception error)
        {
            var status = StatusOf(error);
            if (status is null)
            {
                _options.Say($"{http.Request.Path} failed: {error}");
            }

            if (http.Response.HasStarted)
            {
                http.Abort();
                return;
            }

            http.Response.StatusCode = status ?? 500;
            await http.AnswerAsync(new() { ["message"] = status is null ? "this failed in swarm ui, whose output tells more" : error.Message });
        }
    }

    /// <summary>A name that an attacker points at this address (DNS rebinding) fails here, or with TLS at the certificate. The port may be a tunnel's.</summary>
    private void RequireOwnOrigin(HttpRequest request)
    {
        if (_options.Tls is null && request.Host.Host is not ("127.0.0.1" or "localhost" or "[::1]"))
        {
            throw PageHttp.Refusal(403, "this page is served as 127.0.0.1 or localhost; other names need swarm ui --listen");
        }

        var mustNameOrigin = request.Method != "GET" || request.HttpContext.WebSockets.IsWebSocketRequest;
        if ((mustNameOrigin || request.Headers.Origin.Count > 0) && request.Headers.Origin != $"{request.Scheme}://{request.Headers.Host}")
        {
            throw PageHttp.Refusal(403, "only the page itself may call: the headers Origin and Host must agree");
        }
    }

    private async Task SignInAsync(HttpContext http)
    {
        var secret = (await http.ReadAsync(MaxLoginBytes)).Text("Secret");
        await http.AnswerAsync(new() { ["Session"] = (await _sessions.StartAsync(secret, http.RequestAborted)).Id });
    }

    private async Task CallAsync(HttpContext http, string[] path)
    {
        var session = _sessions.Find(http.WebSockets.WebSocketRequestedProtocols is [PageTerminal.Protocol, var id] ? id : http.Request.Headers["Swarmnet-Session"].ToString());
        if (http.Request.Method == "DELETE" && path is ["session"])
        {
            session.Dispose();
            return;
        }

        http.Response.OnStarting(() =>
        {
            http.Response.Headers[PageCall.ClockHeader] = $"{Environment.TickCount64}";
            return Task.CompletedTask;
        });
        await session.CallAsync((client, ended) => new PageCall(http, client, ended).AnswerAsync(path), http.RequestAborted);
    }
}
