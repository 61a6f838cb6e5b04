using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using SwarmNet.Linux;
using SwarmNet.Netlink.WireGuard;
using Tmds.Linux;

namespace SwarmNet.WireGuard.Devices;

/// <summary>A link of wireguard-go, through WireGuard's cross-platform configuration protocol (<c>device/uapi.go</c>).</summary>
internal sealed class UserspaceDevice(PeerMeshOptions options) : IMeshDevice
{
    public const string Missing = "the kernel has no WireGuard: install the package wireguard-go, or a kernel with the module wireguard";

    private const string Program = "wireguard-go";
    private const int CloneNewNet = 0x4000_0000;

    private readonly string _link = options.LinkName;

    public static bool IsInstalled => (Environment.GetEnvironmentVariable("PATH") ?? "/usr/bin").Split(':')
        .Any(static folder => File.Exists(Path.Combine(folder, Program)));

    /// <summary>Returns when the link and its socket exist. The program then detaches itself, and ends with the link.</summary>
    /// <exception cref="PeerMeshException">It is not installed, or has failed.</exception>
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
            if (process.WaitForExitAsync().WaitAsync(options.HangTimeout).GetAwaiter().GetResult().ShellCode is not 0 and var code)
            {
                throw new PeerMeshException(
                    $"{Program} has ended with the code {code}: "
                    + $"'{Program} --foreground {options.LinkName}' shows why. It needs /dev/net/tun.");
            }
        }
        catch (LinuxException e) when (e.Errno == Errno.ENOENT)
        {
            throw new PeerMeshException(Missing, e);
        }
        catch (TimeoutException e)
        {
            throw Kill(options, e);
        }
    }

    public (WireGuardDevice Device, Dictionary<WireGuardKey, WireGuardTraffic> Traffic) Read()
    {
        var device = new WireGuardDevice();
        List<WireGuardPeer> peers = [];
        Dictionary<WireGuardKey, WireGuardTraffic> traffic = [];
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
                    traffic[peers[^1].PublicKey] = default;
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
                    DateTimeOffset time = DateTimeOffset.FromUnixTimeSeconds(long.Parse(value, CultureInfo.InvariantCulture));
                    traffic[peers[^1].PublicKey] = Last() with { LastHandshake = time };
                    break;
                case "tx_bytes":
                    traffic[peers[^1].PublicKey] = Last() with { SentBytes = ulong.Parse(value, CultureInfo.InvariantCulture) };
                    break;
                case "rx_bytes":
                    traffic[peers[^1].PublicKey] = Last() with { ReceivedBytes = ulong.Parse(value, CultureInfo.InvariantCulture) };
                    break;
            }
        });
        return (device with { Peers = [.. peers] }, traffic);

        WireGuardTraffic Last() => traffic[peers[^1].PublicKey];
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

    /// <summary>
    /// The program has detached itself, and its socket names the parent that has ended. So it is found by its arguments and namespace.
    /// </summary>
    private static IOException Kill(PeerMeshOptions options, Exception cause)
    {
        using NetworkNamespace own = NetworkNamespace.OpenCurrent();
        foreach (string folder in Directory.EnumerateDirectories("/proc"))
        {
            try
            {
                if (int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out int pid)
                    && File.ReadAllText($"{folder}/cmdline").Split('\0') is [var program, var link, ""]
                    && Path.GetFileName(program) == Program && link == options.LinkName
                    && new FileInfo($"{folder}/ns/net").LinkTarget == $"net:[{(options.Namespace ?? own).Id}]"
                    && LibC.kill(pid, LibC.SIGKILL) == 0)
                {
                    MeshTelemetry.Restarted(options);
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // That process has ended, or is another user's.
            }
        }

        return new IOException($"{Program} has not answered for {options.HangTimeout.TotalSeconds} s, and is restarted", cause);
    }

    private void Set(string lines) => Ask($"set=1\n{lines}", static (_, _) => { });

    private void Ask(string request, Action<ReadOnlySpan<char>, ReadOnlySpan<char>> take)
    {
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            socket.ReceiveTimeout = socket.SendTimeout = (int)options.HangTimeout.TotalMilliseconds;
            socket.Connect(new UnixDomainSocketEndPoint($"/var/run/wireguard/{_link}.sock"));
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
                    ? new LinuxException($"configure {_link}", Errno.EADDRINUSE)
                    : new IOException($"wireguard-go has refused a request for {_link}: {line ?? "it did not answer"}");
            }
        }
        catch (Exception e) when (
            (e.InnerException ?? e) is SocketException { SocketErrorCode: SocketError.TimedOut or SocketError.WouldBlock })
        {
            throw Kill(options, e);
        }
        catch (Exception e) when (e is SocketException or FormatException)
        {
            throw new IOException($"wireguard-go does not answer for {_link}: {e.Message}", e);
        }
    }
}
