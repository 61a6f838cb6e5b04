using System.Globalization;
using System.Text.RegularExpressions;
using SwarmNet.Grammar;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.Protocol;

/// <summary>A log driver with its options. Managers and nodes read them by the same code, so that a mistake is refused where it is made.</summary>
/// <remarks>
/// Every driver but <c>none</c> keeps the output in files; those with a receiver deliver it from there. So no receiver holds up a container or its start, and Docker's
/// options about buffers, blocking and retries are all met: they are read, and change nothing.
/// </remarks>
public sealed record LogDriverOptions
{
    private static readonly string[] _facilities =
        ["kern", "user", "mail", "daemon", "auth", "syslog", "lpr", "news", "uucp", "cron", "authpriv", "ftp", "", "", "", "", "local0", "local1", "local2", "local3", "local4", "local5", "local6", "local7"];

    private static readonly TimeSpan _regexTime = TimeSpan.FromSeconds(1);

    /// <summary>The drivers that nodes have.</summary>
    public static IReadOnlyList<string> Drivers { get; } = ["fluentd", "gelf", "journald", "json-file", "local", "none", "syslog"];

    /// <summary>The driver.</summary>
    public required string Driver { get; init; }

    /// <summary>Output is delivered to a receiver.</summary>
    public bool HasReceiver => Driver is "fluentd" or "gelf" or "journald" or "syslog";

    /// <summary>What was written can be read on the node.</summary>
    public bool IsReadable { get; private init; } = true;

    /// <summary>Size at which a file is followed by the next; null = the node's default; <see cref="long.MaxValue"/> = never (<c>-1</c>).</summary>
    public long? FileBytes { get; private init; }

    /// <summary>Files kept; null = the node's default.</summary>
    public int? Files { get; private init; }

    /// <summary>Files that are full are kept compressed (gzip); by default with the driver <c>local</c> alone.</summary>
    public bool CompressesFiles { get; private init; }

    /// <summary>Where the receiver listens; null = where the driver's receiver does on the same host.</summary>
    public Uri? Address { get; private init; }

    /// <summary>Names the container to the receiver, or is kept with each line: a template (<see cref="LogTag"/>); null = the driver's own.</summary>
    public string? Tag { get; private init; }

    /// <summary>syslog's facility (RFC 5424, section 6.2.1).</summary>
    public int Facility { get; private init; } = 3;

    /// <summary><c>rfc3164</c>, <c>rfc5424</c>, <c>rfc5424micro</c> or empty.</summary>
    public string SyslogFormat { get; private init; } = "";

    /// <summary>File of the authorities that syslog's receiver is trusted by; null = the host's.</summary>
    public string? AuthorityFile { get; private init; }

    /// <summary>File of the certificate shown to syslog's receiver.</summary>
    public string? CertificateFile { get; private init; }

    /// <summary>File of that certificate's key.</summary>
    public string? KeyFile { get; private init; }

    /// <summary>syslog's receiver may show any certificate.</summary>
    public bool TrustsAnybody { get; private init; }

    /// <summary>GELF's compression: <c>gzip</c>, <c>zlib</c> or <c>none</c>.</summary>
    public string Compression { get; private init; } = "gzip";

    /// <summary>Times for fluentd have nanoseconds.</summary>
    public bool HasSubSeconds { get; private init; }

    /// <summary>fluentd confirms each line.</summary>
    public bool IsAcknowledged { get; private init; }

    private IReadOnlyList<string> Labels { get; init; } = [];

    private IReadOnlyList<string> Variables { get; init; } = [];

    private Regex? LabelPattern { get; init; }

    private Regex? VariablePattern { get; init; }

    /// <summary>Reads a driver's options.</summary>
    /// <exception cref="FormatException">No such driver, an option that it does not have, or a value that cannot be read.</exception>
    public static LogDriverOptions Parse(Driver driver)
    {
        var name = driver.Name.Length > 0 ? driver.Name : "json-file";
        if (!Drivers.Contains(name))
        {
            throw new FormatException($"logger: no log driver named '{name}' is registered");
        }

        var options = new LogDriverOptions { Driver = name, IsReadable = name != "none", CompressesFiles = name == "local" };
        foreach (var (key, value) in driver.Options)
        {
            options = options.Common(key, value) ?? options.OfDriver(key, value) ?? throw new FormatException($"unknown log opt '{key}' for {name} log driver");
        }

        if ((options.CertificateFile is null) != (options.KeyFile is null))
        {
            throw new FormatException("syslog-tls-cert and syslog-tls-key go together: one is missing");
        }

        return name != "gelf" || options.Address is not null ? options : throw new FormatException("gelf-address is a required parameter: udp://HOST:PORT or tcp://HOST:PORT");
    }

    /// <summary>The labels and variables that each line is sent or kept with.</summary>
    /// <param name="labels">The container's labels.</param>
    /// <param name="environment">Its environment, <c>NAME=value</c>.</param>
    public IReadOnlyDictionary<string, string> Attributes(IReadOnlyDictionary<string, string> labels, IEnumerable<string> environment)
    {
        var attributes = new SortedDictionary<string, string>(StringComparer.Ordinal);
        Add(labels.Select(label => (label.Key, label.Value)), Labels, LabelPattern);
        Add(environment.Select(entry => entry.Split('=', 2)).Where(pair => pair.Length == 2).Select(pair => (pair[0], pair[1])), Variables, VariablePattern);
        return attributes;

        void Add(IEnumerable<(string Name, string Value)> from, IReadOnlyList<string> names, Regex? pattern)
        {
            foreach (var (name, value) in from.Where(pair => names.Contains(pair.Name) || pattern?.IsMatch(pair.Name) == true))
            {
                attributes[name] = value;
            }
        }
    }

    private LogDriverOptions? Common(string key, string value) => (key, value) switch
    {
        ("mode", "blocking" or "non-blocking") => this,
        ("mode", _) => throw new FormatException($"invalid log mode '{value}': it is blocking or non-blocking"),
        ("max-buffer-size", _) when Bytes(value) > 0 => this,
        ("tag", _) when Driver != "none" => this with { Tag = CheckedTag(value) },
        ("labels", _) when Driver != "none" => this with { Labels = value.Split(',') },
        ("env", _) when Driver != "none" => this with { Variables = value.Split(',') },
        ("labels-regex", _) when Driver != "none" => this with { LabelPattern = Pattern(key, value) },
        ("env-regex", _) when Driver != "none" => this with { VariablePattern = Pattern(key, value) },
        ("max-size" or "cache-max-size", "-1") when KeepsBy(key) => this with { FileBytes = long.MaxValue },
        ("max-size" or "cache-max-size", _) when KeepsBy(key) => this with { FileBytes = Bytes(value) },
        ("max-file" or "cache-max-file", _) when KeepsBy(key) => this with { Files = Count(key, value) },
        ("compress" or "cache-compress", _) when KeepsBy(key) => this with { CompressesFiles = Flag(key, value) },
        ("cache-disabled", _) when HasReceiver => this with { IsReadable = !Flag(key, value) },
        _ => null,
    };

    private LogDriverOptions? OfDriver(string key, string value) => (Driver, key) switch
    {
        ("syslog", "syslog-address") => this with { Address = Receiver(key, value, 514, "udp", "tcp", "tcp+tls", "unix", "unixgram") },
        ("syslog", "syslog-facility") => this with { Facility = FacilityOf(value) },
        ("syslog", "syslog-format") => value is "" or "rfc3164" or "rfc5424" or "rfc5424micro"
            ? this with { SyslogFormat = value } : throw new FormatException($"invalid syslog format '{value}': it is rfc3164, rfc5424 or rfc5424micro"),
        ("syslog", "syslog-tls-ca-cert") => this with { AuthorityFile = value },
        ("syslog", "syslog-tls-cert") => this with { CertificateFile = value },
        ("syslog", "syslog-tls-key") => this with { KeyFile = value },
        ("syslog", "syslog-tls-skip-verify") => this with { TrustsAnybody = Flag(key, value) },
        ("gelf", "gelf-address") => this with { Address = Receiver(key, value, 12201, "udp", "tcp") },
        ("gelf", "gelf-compression-type") => value is "gzip" or "zlib" or "none"
            ? this with { Compression = value } : throw new FormatException($"invalid gelf-compression-type '{value}': it is gzip, zlib or none"),
        ("gelf", "gelf-compression-level" or "gelf-tcp-max-reconnect" or "gelf-tcp-reconnect-delay") when Number(key, value) >= -1 => this,
        ("fluentd", "fluentd-address") => this with { Address = Receiver(key, value.Contains("://", StringComparison.Ordinal) ? value : "tcp://" + value, 24224, "tcp", "unix") },
        ("fluentd", "fluentd-sub-second-precision") => this with { HasSubSeconds = Flag(key, value) },
        ("fluentd", "fluentd-request-ack") => this with { IsAcknowledged = Flag(key, value) },
        ("fluentd", "fluentd-async" or "fluentd-async-connect") when Flag(key, value) is var _ => this,
        ("fluentd", "fluentd-buffer-limit") when Bytes(value) > 0 => this,
        ("fluentd", "fluentd-max-retries") when Number(key, value) >= 0 => this,
        ("fluentd", "fluentd-retry-wait" or "fluentd-async-reconnect-interval") => this,
        _ => null,
    };

    /// <summary>The file drivers have <c>max-size</c>, those with a receiver <c>cache-max-size</c>.</summary>
    private bool KeepsBy(string key) => Driver != "none" && HasReceiver == key.StartsWith("cache-", StringComparison.Ordinal);

    private static string CheckedTag(string tag)
    {
        try
        {
            LogTag.Check(tag);
            return tag;
        }
        catch (TemplateException e)
        {
            throw new FormatException($"log option tag: {e.Message}", e);
        }
    }

    private static Uri Receiver(string key, string value, int port, params string[] schemes)
    {
        if (!Uri.TryCreate(value, UriKind.Absolute, out var uri) || !schemes.Contains(uri.Scheme))
        {
            throw new FormatException($"{key} is {string.Join(", ", schemes.Select(scheme => scheme.StartsWith("unix", StringComparison.Ordinal) ? $"{scheme}:///PATH" : $"{scheme}://HOST:PORT"))}, not '{value}'");
        }

        return uri.Scheme.StartsWith("unix", StringComparison.Ordinal) || uri.Port > 0 ? uri : new UriBuilder(uri) { Port = port }.Uri;
    }

    private static int FacilityOf(string value) => Array.IndexOf(_facilities, value) is >= 0 and var facility && value.Length > 0 ? facility
        : int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number < _facilities.Length ? number
        : throw new FormatException($"invalid syslog facility '{value}': it is one of {string.Join(", ", _facilities.Where(name => name.Length > 0))}, or 0 to 23");

    private static Regex Pattern(string key, string value)
    {
        try
        {
            return new Regex(value, RegexOptions.CultureInvariant | RegexOptions.NonBacktracking, _regexTime);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new FormatException($"{key}: {e.Message}", e);
        }
    }

    private static bool Flag(string key, string value) =>
        BooleanText.Parse(value.Trim().ToLowerInvariant()) ?? throw new FormatException($"{key} is true or false, not '{value}'");

    private static int Number(string key, string value) =>
        int.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : throw new FormatException($"{key} is a number, not '{value}'");

    internal static long Bytes(string text)
    {
        var digits = text.TrimEnd('b', 'B', 'k', 'K', 'm', 'M', 'g', 'G', 'i');
        var unit = text[digits.Length..].ToLowerInvariant() switch
        {
            "" or "b" => 1L,
            "k" or "kb" or "kib" => 1L << 10,
            "m" or "mb" or "mib" => 1L << 20,
            "g" or "gb" or "gib" => 1L << 30,
            _ => 0,
        };
        return unit > 0 && double.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var value) && value * unit >= 1
            ? (long)(value * unit) : throw new FormatException($"invalid size: '{text}'");
    }

    private static int Count(string key, string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var count) && count >= 1 ? count : throw new FormatException($"{key} cannot be less than 1");
}
