using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using SwarmNet.Linux;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.Overlay.WireGuard.Devices;

/// <summary>A link of wireguard-go, through WireGuard's cross-platform configuration protocol (<c>device/uapi.go</c>).</summary>
internal sealed class UserspaceDevice(string link) : IMeshDevice
{
    public const string Missing = "the kernel has no WireGuard: install the package wireguard-go, or a kernel with the module wireguard";

    private const string Program = "wireguard-go";
    private const int CloneNewNet = 0x4000_0000;
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(20);

    public static bool IsInstalled => (Environment.GetEnvironmentVariable("PATH") ?? "/usr/bin").Split(':')
        .Any(static folder => File.Exists(Path.Combine(folder, Program)));

    /// <summary>Returns when the link and its socket exist. The program then detaches itself, and ends with the link.</summary>
    /// <exception cref="OverlayException">It is not installed, or has failed.</exception>
    public static void Start(PeerMeshOptions options)
    {
        using var nothing = File.OpenHandle("/dev/null", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        try
        {
            using NamespacedProcess process = NamespacedProcess.StartAsync(new NamespacedProcessOptions
            {
                FileName = Program,
                Arguments = [options.LinkName],
                Environment = new Dictionary<string, string>(),
                WorkingDirectory = "/",
                Enter = options.Namespace is { } ns ? [new NamespaceToEnter(ns.Descriptor, CloneNewNet)] : [],
                StandardInput = nothing,
                StandardOutput = nothing,
                StandardError = nothing,
                NewSession = true,
            }).GetAwaiter().GetResult();
            if (process.WaitForExitAsync().GetAwaiter().GetResult().ShellCode is not 0 and var code)
            {
                throw new OverlayException(
                    $"{Program} has ended with the code {code}: "
                    + $"'{Program} --foreground {options.LinkName}' shows why. It needs /dev/net/tun.");
            }
        }
        catch (LinuxException e) when (e.Errno == Errno.ENOENT)
        {
            throw new OverlayException(Missing, e);
        }
    }

    public (WireGuardDevice Device, Dictionary<WireGuardKey, DateTimeOffset> Handshakes) Read()
    {
        var device = new WireGuardDevice();
        List<WireGuardPeer> peers = [];
        Dictionary<WireGuardKey, DateTimeOffset> handshakes = [];
        Ask("get=1\n", (name, value) =>
        {
            switch (name)
            {
                case "private_key":
                    device = device with { PrivateKey = new WireGuardSecret(Convert.FromHexString(value)) };
                    break;
                case "listen_port":
                    device = device with { ListenPort = ushort.Parse(value, CultureInfo.InvariantCulture) };
                    break;
                case "public_key":
                    peers.Add(new WireGuardPeer { PublicKey = new WireGuardKey(Convert.FromHexString(value)) });
                    break;
                case "endpoint":
                    peers[^1] = peers[^1] with { Endpoint = IPEndPoint.Parse(value) };
                    break;
                case "persistent_keepalive_interval" when value is not "0":
                    peers[^1] = peers[^1] with { KeepaliveSeconds = ushort.Parse(value, CultureInfo.InvariantCulture) };
                    break;
                case "allowed_ip":
                    peers[^1] = peers[^1] with { AllowedAddresses = [.. peers[^1].AllowedAddresses, IPNetwork.Parse(value)] };
                    break;
                case "last_handshake_time_sec" when value is not "0":
                    handshakes[peers[^1].PublicKey] = DateTimeOffset.FromUnixTimeSeconds(long.Parse(value, CultureInfo.InvariantCulture));
                    break;
            }
        });
        return (device with { Peers = [.. peers] }, handshakes);
    }

    public void SetDevice(WireGuardSecret? key, ushort? port) =>
        Set((key is { } secret ? $"private_key={Hex(secret.ToBase64())}\n" : "") + (port is null ? "" : $"listen_port={port}\n"));

    public void SetPeers(IEnumerable<WireGuardPeer> peers, IEnumerable<WireGuardKey> removed) => Set(string.Concat(peers
        .Select(static peer => $"public_key={Hex($"{peer.PublicKey}")}\npersistent_keepalive_interval={peer.KeepaliveSeconds}\n"
            + (peer.Endpoint is null ? "" : $"endpoint={peer.Endpoint}\n")
            + $"replace_allowed_ips=true\n{string.Concat(peer.AllowedAddresses.Select(static network => $"allowed_ip={network}\n"))}")
        .Concat(removed.Select(static key => $"public_key={Hex($"{key}")}\nremove=true\n"))));

    public void SetEndpoint(WireGuardKey peer, IPEndPoint endpoint) =>
        Set($"public_key={Hex($"{peer}")}\nupdate_only=true\nendpoint={endpoint}\n");

    public void Dispose()
    {
    }

    private static string Hex(string base64) => Convert.ToHexStringLower(Convert.FromBase64String(base64));

    private void Set(string lines) => Ask($"set=1\n{lines}", static (_, _) => { });

    private void Ask(string request, Action<ReadOnlySpan<char>, ReadOnlySpan<char>> take)
    {
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            socket.ReceiveTimeout = socket.SendTimeout = (int)_timeout.TotalMilliseconds;
            socket.Connect(new UnixDomainSocketEndPoint($"/var/run/wireguard/{link}.sock"));
            using var stream = new NetworkStream(socket);
            stream.Write(Encoding.ASCII.GetBytes(request + "\n"));
            using var reader = new StreamReader(stream, Encoding.ASCII);
            string? line;
            while ((line = reader.ReadLine()) is not null && !line.StartsWith("errno=", StringComparison.Ordinal))
            {
                int separator = line.IndexOf('=', StringComparison.Ordinal);
                take(line.AsSpan(0, Math.Max(separator, 0)), line.AsSpan(separator + 1));
            }

            if (line != "errno=0")
            {
                throw line == $"errno={-(int)Errno.EADDRINUSE}"
                    ? new LinuxException($"configure {link}", Errno.EADDRINUSE)
                    : new IOException($"wireguard-go has refused a request for {link}: {line ?? "it did not answer"}");
            }
        }
        catch (Exception e) when (e is SocketException or FormatException)
        {
            throw new IOException($"wireguard-go does not answer for {link}: {e.Message}", e);
        }
    }
}
