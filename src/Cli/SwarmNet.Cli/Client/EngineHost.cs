using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;

namespace SwarmNet.Cli.Client;

/// <summary>Where an engine listens: <c>unix:///path</c>, <c>tcp://host:port</c> or <c>ssh://user@host</c>.</summary>
/// <param name="Scheme"><c>unix</c>, <c>tcp</c> or <c>ssh</c>.</param>
/// <param name="Address">The socket's path, the host name or address, or what follows <c>ssh://</c>.</param>
/// <param name="Port">TCP port; 0 for a unix socket.</param>
internal sealed record EngineHost(string Scheme, string Address, int Port)
{
    private const int PlainPort = 2375;
    private const int TlsPort = 2376;

    /// <summary>The daemon's own socket, where a client looks when nothing else is said.</summary>
    public static EngineHost Default { get; } = new("unix", "/run/swarmnet/swarm.sock", 0);

    /// <summary>Certificates for a TCP host; null for plain text. A unix socket needs none.</summary>
    public EngineTls? Tls { get; private init; }

    /// <summary>The token of a grant, for every request that names none; null for none.</summary>
    public string? Token { get; init; }

    /// <summary>What is sent stays on this host, or can be read by the engine alone.</summary>
    public bool IsConfidential => Scheme != "tcp" || Tls is { Verify: true } || Address == "localhost"
        || (IPAddress.TryParse(Address, out var address) && IPAddress.IsLoopback(address));

    /// <summary>Scheme and authority of the URLs that are sent. TLS lies below HTTP here: the scheme is http in any case.</summary>
    public string Origin => Scheme != "tcp" ? "http://api.moby.localhost"
        : string.Create(CultureInfo.InvariantCulture, $"http://{(Address.Contains(':', StringComparison.Ordinal) ? $"[{Address}]" : Address)}:{Port}");

    /// <summary>Reads a host as Docker's <c>-H</c> takes it.</summary>
    /// <param name="text">Such as <c>unix:///run/swarmnet/swarm.sock</c>, <c>tcp://10.0.0.1:2375</c> or <c>/run/swarmnet/swarm.sock</c>.</param>
    /// <param name="tls">Certificates, should it be a TCP host. They decide the port when none is given: 2376, else 2375.</param>
    /// <param name="host">The host read.</param>
    /// <param name="error">What was wrong with the text, as one sentence; null on success.</param>
    public static bool TryParse(string text, EngineTls? tls, out EngineHost host, [NotNullWhen(false)] out string? error)
    {
        host = Default;
        error = null;
        if (text.StartsWith('/'))
        {
            host = new EngineHost("unix", text, 0);
            return true;
        }

        var separator = text.IndexOf("://", StringComparison.Ordinal);
        if (separator < 0)
        {
            error = $"unable to parse docker host `{text}`";
            return false;
        }

        var scheme = text[..separator];
        var rest = text[(separator + 3)..];
        switch (scheme)
        {
            case "unix":
                host = rest.Length == 0 ? Default : new EngineHost("unix", rest, 0);
                return true;
            case "tcp" or "http":
                return TryParseTcp(rest, tls, out host, out error);
            case "ssh" when Uri.TryCreate(text, UriKind.Absolute, out var address) && SshStream.IsValid(address):
                host = new EngineHost("ssh", rest, 0);
                return true;
            case "ssh":
                error = "invalid ssh host: write ssh://[USER@]HOST[:PORT][/SOCKET], without a password";
                return false;
            default:
                error = $"unsupported host `{text}`: only unix://, tcp:// and ssh:// hosts can be reached";
                return false;
        }
    }

    public override string ToString() => Scheme != "tcp" ? $"{Scheme}://{Address}" : "tcp" + Origin["http".Length..];

    /// <summary>Connects: a <see cref="NetworkStream"/>, an <see cref="SslStream"/> above one, or an <see cref="SshStream"/>.</summary>
    public Stream Connect()
    {
        if (Scheme == "ssh")
        {
            return new SshStream(new Uri(ToString()));
        }

        var socket = Scheme == "unix" ? DaemonSocket.Connect(Address, DaemonSocket.RestartTimeout)
            : new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (Scheme != "unix")
            {
                socket.Connect(Address, Port);
            }

            var stream = new NetworkStream(socket, ownsSocket: true);
            return Tls is null ? stream : Tls.Authenticate(stream, Address);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static bool TryParseTcp(string rest, EngineTls? tls, out EngineHost host, [NotNullWhen(false)] out string? error)
    {
        rest = rest.TrimEnd('/');
        var address = rest;
        var port = tls is null ? PlainPort : TlsPort;
        var colon = rest.LastIndexOf(':');
        if (colon > rest.LastIndexOf(']'))
        {
            address = rest[..colon];
            if (!int.TryParse(rest.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out port) || port is 0 or > 65535)
            {
                host = Default;
                error = $"invalid port in docker host `tcp://{rest}`: it must be between 1 and 65535";
                return false;
            }
        }

        host = new EngineHost("tcp", address.Length == 0 ? "127.0.0.1" : address.Trim('[', ']'), port) { Tls = tls };
        error = null;
        return true;
    }
}
