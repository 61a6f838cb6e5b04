using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Registry;
using SwarmNet.Overlay;
using SwarmNet.Protocol;
using SeccompOpts = SwarmNet.Protocol.Privileges.Types.SeccompOpts;

namespace SwarmNet.Daemon;

/// <summary>
/// Reads the values of settings that Docker's daemon has too. Methods throw <see cref="FormatException"/> with a sentence.
/// </summary>
internal static class SettingValues
{
    private const string MtuOption = "com.docker.network.driver.mtu";
    private const int MaxProfileBytes = 1 << 20;
    private const int MaxTransfers = 64;

    public static IPAddress Address(string text) =>
        IPAddress.TryParse(text, out var address) && (address.AddressFamily == AddressFamily.InterNetworkV6 || $"{address}" == text)
            ? address : throw new FormatException($"it takes an IP address without a port, not \"{text}\"");

    /// <summary>One IPv4 address of the host; null for all of its addresses.</summary>
    public static IPAddress? HostAddress(string text) => text is "" or "0.0.0.0" ? null
        : Address(text) is { AddressFamily: AddressFamily.InterNetwork } address ? address
        : throw new FormatException($"it takes an IPv4 address, not \"{text}\": give each port its IPv6 address");

    public static string Word(string text) => text.Length is > 0 and <= 255 && !text.Any(c => char.IsWhiteSpace(c) || char.IsControl(c))
        ? text : throw new FormatException($"it takes words of 1 to 255 characters without spaces, not \"{text}\"");

    public static string Either(string text, string first, string second) => text.Length == 0 || text == first || text == second
        ? text : throw new FormatException($"it is {first} or {second}, not \"{text}\"");

    public static string SocketAddress(string text) => text.Length == 0
        || (Uri.TryCreate(text, UriKind.Absolute, out var address) && address
            is { Scheme: "unix", Host: "", LocalPath.Length: > 1 and < 108 }
            or { Scheme: "tcp", Port: > 0, PathAndQuery: "/", UserInfo: "" })
        ? text : throw new FormatException($"it is unix:///PATH or tcp://HOST:PORT, not \"{text}\"");

    public static string Image(string text) =>
        text.Length == 0 || Engine.Images.ImageReference.TryParse(text, out _, out var error) ? text : throw new FormatException(error);

    public static DaemonOptions Dns(DaemonOptions options, Action<ContainerSpec.Types.DNSConfig> change)
    {
        var dns = options.Dns?.Clone() ?? new();
        change(dns);
        return options with { Dns = dns };
    }

    public static int? Mtu(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var mtu) && mtu is 0 or >= 68
        ? mtu > 0 ? mtu : null
        : throw new FormatException($"it takes an MTU from 68 to 65535, not \"{text}\"");

    /// <summary>Docker's notation, in which every unit is binary; 0 for an empty text.</summary>
    public static long Bytes(string text)
    {
        var digits = text.TrimEnd([.. "bBikKmMgGtT"]);
        var unit = text[digits.Length..].ToLowerInvariant();
        var power = unit is "" or "b" ? 0 : unit[1..] is "" or "b" or "ib" ? "bkmgt".IndexOf(unit[0], StringComparison.Ordinal) : -1;
        return text.Length == 0 ? 0
            : power >= 0 && double.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
                && number * Math.Pow(1024, power) is >= 0 and < 1e18 and var bytes ? (long)bytes
            : throw new FormatException($"it takes a size such as 128M, not \"{text}\"");
    }

    /// <summary>A limit of parallel transfers; 0 keeps the default. A wrong value only warns, because earlier releases took any.</summary>
    public static DaemonSetting Transfers(string key, string usage, Func<RegistryOptions, int, RegistryOptions> set) => new(
        key,
        SettingKind.Text,
        "int",
        usage,
        (options, text) => text is "" or "0" ? options
            : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count is > 0 and <= MaxTransfers
                ? options with { Registries = set(options.Registries, count) }
            : options with { Warnings = [.. options.Warnings, $"{key} has no effect: give a number from 1 to {MaxTransfers}"] })
    {
        IsReloadable = true,
    };

    public static LogLevel Level(string text) => text.ToLowerInvariant() switch
    {
        "trace" or "debug" => LogLevel.Debug,
        "" or "info" => LogLevel.Information,
        "warn" or "warning" => LogLevel.Warning,
        "error" => LogLevel.Error,
        "fatal" or "panic" => LogLevel.Critical,
        _ => throw new FormatException($"it is debug, info, warn, error or fatal, not \"{text}\""),
    };

    /// <summary>The message leaves the value out, because it may contain a password.</summary>
    public static string? Proxy(string text) => text.Length == 0 ? null
        : Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? text : "http://" + text, UriKind.Absolute, out var proxy)
            && proxy.Scheme is "http" or "https" or "socks5" ? text
        : throw new FormatException("it takes an http, https or socks5 URL, such as http://proxy.example:3128");

    public static DaemonOptions Bridge(DaemonOptions options, string text)
    {
        if (text.Length == 0)
        {
            return options;
        }

        if (text.Split('/') is not [var host, var bits] || Address(host) is not { AddressFamily: AddressFamily.InterNetwork } address
            || !byte.TryParse(bits, NumberStyles.None, CultureInfo.InvariantCulture, out var length) || length is < 8 or > 30)
        {
            throw new FormatException($"it takes an IPv4 address with a prefix length from 8 to 30, such as 172.26.0.1/16, not \"{text}\"");
        }

        var subnet = new IPv4Prefix(address, length);
        string[] warning = subnet.First.Equals(address) ? []
            : [$"bip: the default bridge gets the subnet {subnet}, but the host's address there is {subnet.First}, not {address}"];
        return options with { BridgeSubnet = subnet, Warnings = [.. options.Warnings, .. warning] };
    }

    /// <summary>Not link-local: the host routes between containers, and such addresses are never routed.</summary>
    public static IPNetwork? IPv6Subnet(string text) => text.Length == 0 ? null
        : IPNetwork.TryParse(text, out var subnet) && subnet is { PrefixLength: >= 8 and <= 112, BaseAddress: var first }
            && first is { AddressFamily: AddressFamily.InterNetworkV6, IsIPv6LinkLocal: false, IsIPv6Multicast: false }
            && first.GetAddressBytes()[0] != 0 ? subnet
        : throw new FormatException(
            $"it takes a global or unique local IPv6 subnet with a prefix length from 8 to 112, such as fd00:1::/64, not \"{text}\"");

    public static DaemonOptions NetworkDefault(DaemonOptions options, string text) => text.Split('=', 3) switch
    {
        ["overlay", MtuOption, var mtu] => options with { OverlayMtu = Mtu(mtu) },
        ["overlay", var name, _] => throw new FormatException($"overlay has a default for {MtuOption} only: set {name} on each network"),
        [("bridge" or "macvlan" or "ipvlan") and var driver, [_, ..] name, var value] => options with
        {
            NetworkDefaults = new Dictionary<string, IReadOnlyDictionary<string, string>>(options.NetworkDefaults)
            {
                [driver] = With(options.NetworkDefaults.GetValueOrDefault(driver), name, value),
            },
        },
        _ => throw new FormatException($"it takes DRIVER=OPTION=VALUE for bridge, overlay, macvlan or ipvlan, not \"{text}\""),
    };

    public static DaemonOptions Runtime(DaemonOptions options, string text) =>
        text.Split('=', 2, StringSplitOptions.TrimEntries) is [[_, ..] name, [_, ..] command]
            && command.Split('\0') is [var path, .. var arguments]
            ? options with
            {
                Runtimes = With(options.Runtimes, name, path),
                RuntimeArguments = new Dictionary<string, IReadOnlyList<string>>(options.RuntimeArguments) { [name] = arguments },
            }
            : throw new FormatException($"a runtime needs a name and a path, such as gvisor=/usr/bin/runsc, not \"{text}\"");

    public static DaemonOptions DefaultRuntime(DaemonOptions options, string name) => options with
    {
        DefaultRuntime = name.Length > 0 ? name : null,
        Runtimes = name is "crun" or "runc" && !options.Runtimes.ContainsKey(name) ? With(options.Runtimes, name, name) : options.Runtimes,
    };

    public static DaemonOptions Host(DaemonOptions options, string text) => text.Split("://", 2) switch
    {
        ["fd", "" or "*"] => options with { ActivatedSockets = [.. options.ActivatedSockets, null] },
        ["fd", var number] => int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var descriptor)
            ? options with { ActivatedSockets = [.. options.ActivatedSockets, descriptor] }
            : throw new FormatException($"it takes fd:// or fd://NUMBER, not \"{text}\""),
        _ => options with { Hosts = [.. options.Hosts, ApiAddress.Parse(text)] },
    };

    public static SeccompOpts? Seccomp(string text)
    {
        if (text is "" or "builtin" or "unconfined")
        {
            return text == "unconfined" ? new() { Mode = SeccompOpts.Types.SeccompMode.Unconfined } : null;
        }

        try
        {
            var profile = ByteString.CopyFromUtf8(DaemonFile.ReadText(text, MaxProfileBytes));
            _ = SeccompProfile.Parse(profile.Span);
            return new() { Mode = SeccompOpts.Types.SeccompMode.Custom, Profile = profile };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new FormatException($"{text} cannot be read: {e.Message}", e);
        }
    }

    private static Dictionary<string, string> With(IReadOnlyDictionary<string, string>? pairs, string name, string value) =>
        new(pairs ?? Enumerable.Empty<KeyValuePair<string, string>>(), StringComparer.Ordinal) { [name] = value };
}
