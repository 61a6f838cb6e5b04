using System.Net;
using System.Net.Security;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Daemon;
using SwarmNet.Features.Live;

namespace SwarmNet.Cli.Ui;

/// <summary><c>swarm ui</c>: not Docker's.</summary>
internal static class UiCommand
{
    public static Command Command => new()
    {
        Use = "ui [OPTIONS]",
        Short = "Serve the web dashboard",
        Long = "Serve the web dashboard\n\nListens on 127.0.0.1 and prints a link that works once. With --listen, users\n"
            + "sign in with an access token instead, and are limited to its role.",
        Example = "{0} ui\nssh -t -L 8377:127.0.0.1:8377 manager1 {0} ui --port 8377 --write\n{0} ui --listen 0.0.0.0:8443 --cert cert.pem --key key.pem --write",
        Flags = flags =>
        {
            flags.AddText("cert", "PEM file of the TLS certificate for --listen");
            flags.AddText("key", "PEM file of its key");
            flags.Add("listen", "", FlagKind.Text, "ip:port", "Serve HTTPS on this address, with login by access token");
            flags.Add("port", "p", FlagKind.Text, "port", "Port on 127.0.0.1 for the one-time link (default: a free one)", "0");
            flags.Bool("write", "", "Allow terminals, scaling and deploying (default: read-only)");
        },
        Run = invocation => RunAsync(invocation).GetAwaiter().GetResult(),
    };

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var (context, flags) = (invocation.Context, invocation.Flags);
        var (address, tls) = flags.Changed("listen") ? WithLogin(flags) : (Loopback(flags), null);
        var engine = context.EngineChoice.Find();
        if (tls is null)
        {
            RequireManager(context.Client);
        }
        else if (!engine.IsConfidential)
        {
            throw new CliException($"access tokens are not sent to {engine} without verified TLS: use --tlsverify, or the manager's socket");
        }

        var options = new PageOptions(engine, address, Say) { Tls = tls, MayWrite = flags.IsSet("write"), Time = context.Time };
        await using var server = await PageServer.StartAsync(options);
        await server.WaitForSignalAsync();
        return 0;

        void Say(string line)
        {
            lock (context)
            {
                context.Out.WriteLine(line);
                context.Flush();
            }
        }
    }

    private static IPEndPoint Loopback(FlagSet flags) =>
        flags.ChangedAny("cert", "key") ? throw new CliException("--cert and --key are for --listen: add it, or leave them out")
        : ushort.TryParse(flags.Text("port"), out var port) ? new IPEndPoint(IPAddress.Loopback, port)
        : throw new CliException($"invalid --port {flags.Text("port")}: expected a number up to 65535");

    private static (IPEndPoint Address, SslServerAuthenticationOptions? Tls) WithLogin(FlagSet flags)
    {
        var text = flags.Text("listen");
        if (flags.Changed("port") || !IPEndPoint.TryParse(text, out var address) || !text.EndsWith($":{address.Port}", StringComparison.Ordinal))
        {
            throw new CliException("--listen takes an IP address with its port, such as 0.0.0.0:8443, and no --port");
        }

        if (flags.Text("cert").Length == 0 || flags.Text("key").Length == 0)
        {
            throw new CliException("--listen needs --cert and --key: access tokens must not travel in clear text");
        }

        try
        {
            return (address, new ApiTls { IsOn = true, CertificateFile = flags.Text("cert"), KeyFile = flags.Text("key") }.ServerOptions());
        }
        catch (FormatException error)
        {
            throw new CliException(error.Message);
        }
    }

    private static void RequireManager(EngineClient client)
    {
        try
        {
            client.Send(HttpMethod.Get, LiveCalls.Watch.Pattern).Dispose();
        }
        catch (EngineException error) when (error.Status == 404)
        {
            throw new CliException("this engine has no live view: that takes a SwarmNet manager");
        }
    }
}
