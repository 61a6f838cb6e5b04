using System.Net;
using System.Net.Sockets;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.Bench;
using SwarmNet.Features.Bench.Load;
using SwarmNet.Features.Bench.Reports;

namespace SwarmNet.Cli.Commands.Bench;

/// <summary><c>swarm bench server</c> and <c>client</c>: the same load between any two places, without a daemon.</summary>
internal static class LoadCommands
{
    private static readonly TimeSpan s_longestLifetime = TimeSpan.FromHours(24);

    public static Command Server => new()
    {
        Use = "server [OPTIONS]",
        Short = "Receive load from \"bench client\", without a daemon",
        Long = "Receive load from \"bench client\", without a daemon.\n"
            + "It never sends more than it receives, answers no datagram, and exits when its lifetime is over.",
        Example = "{0} bench server --key secret",
        Flags = flags =>
        {
            flags.AddText("listen", "IP address to listen on (default: all)");
            BenchFlags.AddPort(flags, "TCP and UDP port to listen on");
            flags.AddText("key", "Serve only clients that have this key");
            flags.AddDuration("lifetime", "Exit after this time, at most 24h", "10m");
        },
        Run = Serve,
    };

    public static Command Client => new()
    {
        Use = "client [OPTIONS] HOST",
        Short = "Measure the network to a \"bench server\", without a daemon",
        Example = "{0} bench client --key secret --json overlay.json 10.0.1.5",
        Flags = flags =>
        {
            BenchFlags.AddPort(flags, "The server's TCP and UDP port");
            flags.AddText("key", "The server's key");
            BenchFlags.AddRun(flags);
        },
        Run = Measure,
    };

    private static int Serve(Invocation invocation)
    {
        var flags = invocation.Flags;
        var lifetime = flags.Duration("lifetime");
        if (lifetime <= TimeSpan.Zero || lifetime > s_longestLifetime)
        {
            throw new CliException("--lifetime must be more than 0s and at most 24h");
        }

        var address = Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any;
        if (flags.Changed("listen") && !IPAddress.TryParse(flags.Text("listen"), out address))
        {
            throw new CliException("--listen must be an IP address, such as 10.0.0.1");
        }

        var endPoint = new IPEndPoint(address, BenchFlags.Port(flags));
        using var interrupt = new CancellationTokenSource();
        using var handler = invocation.Context.CatchInterrupt(interrupt);
        using var server = LoadServer.Start(endPoint, flags.Text("key"), LoadTest.MaxStreams);
        invocation.Out.WriteLine($"Listening on {endPoint}, TCP and UDP, for {flags.Text("lifetime")}");
        invocation.Context.Flush();
        interrupt.Token.WaitHandle.WaitOne(lifetime);
        return 0;
    }

    private static int Measure(Invocation invocation)
    {
        var (flags, host) = (invocation.Flags, invocation.Args[0]);
        var (settings, output) = (BenchFlags.Settings(flags), new BenchOutput(invocation));
        var order = new LoadOrder("", Resolve(host), BenchFlags.Port(flags), flags.Text("key"), settings.Seconds, settings.Streams);
        var path = new BenchPath("direct", "", "", "", "");
        var (results, started, done) = (new PairResults([path]), invocation.Context.Time.GetUtcNow(), 0);
        try
        {
            Take(order with { Test = LoadTest.RequestResponse, Seconds = 0.05 });
        }
        catch (IOException error)
        {
            throw new CliException($"cannot measure {host}, port {order.Port}: {error.Message}. Start 'swarm bench server' there.");
        }

        var client = new BenchHost(Environment.MachineName, BuildInfo.Version, LoadMachine.Kernel, Environment.ProcessorCount)
        {
            Link = HostLinks.With(SourceFor(order)),
        };
        foreach (var (round, test) in from round in Enumerable.Range(1, settings.Rounds) from test in settings.Tests select (round, test))
        {
            if (test == settings.Tests[0])
            {
                results.AddOtherLoad((LoadMachine.MeasureOtherLoadAsync(CancellationToken.None).GetAwaiter().GetResult(), null));
            }

            output.Show(new BenchProgress($"round {round}, {test}", done++, settings.Rounds * settings.Tests.Count));
            try
            {
                if (!results.HasFailed(path, test))
                {
                    results.Add(path, Take(order with { Test = test, Size = settings.Size }) with { Round = round });
                }
            }
            catch (IOException error)
            {
                results.Fail(path, test, error.Message);
            }
        }

        return output.Finish(new BenchReport(BenchReport.CurrentFormat, started, settings, [results.Report(client, new(host), "")]));
    }

    private static LoadSample Take(LoadOrder order) =>
        LoadClient.MeasureAsync(order, null, CancellationToken.None).GetAwaiter().GetResult();

    /// <summary>Connecting a UDP socket chooses the route, and sends nothing.</summary>
    private static IPAddress SourceFor(LoadOrder order)
    {
        var server = IPAddress.Parse(order.Address);
        using var socket = new Socket(server.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        socket.Connect(server, order.Port);
        return ((IPEndPoint)socket.LocalEndPoint!).Address;
    }

    private static string Resolve(string host)
    {
        try
        {
            return (IPAddress.TryParse(host, out var address) ? address : System.Net.Dns.GetHostAddresses(host)[0]).ToString();
        }
        catch (Exception error) when (error is SocketException or ArgumentException)
        {
            throw new CliException($"cannot resolve {host}: {error.Message}. Give a host name or an IP address, and the port with --port.");
        }
    }
}
