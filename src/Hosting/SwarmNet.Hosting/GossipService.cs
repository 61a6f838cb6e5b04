using System.Globalization;
using System.Net;
using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using SwarmNet.Gossip;

namespace SwarmNet.Hosting;

/// <summary>Owns a gossip node: joins its seeds when the host starts, and leaves when the host stops.</summary>
internal sealed partial class GossipService : BackgroundService, IHealthCheck
{
    private readonly ILogger _logger;
    private readonly SettingsReader _settings;
    private readonly IReadOnlyList<string> _seeds;
    private volatile bool _expectsPeers;

    public GossipService(IConfiguration section, GossipOptions options, ILogger logger)
    {
        (_logger, _settings) = (logger, new SettingsReader(section));
        _seeds = ReadSeeds(_settings);
        try
        {
            Node = GossipNode.Start(options);
        }
        catch (ArgumentException error)
        {
            throw _settings.Refused<GossipOptions>(error);
        }
    }

    public GossipNode Node { get; }

    public static GossipOptions ReadOptions(IConfiguration section, Func<GossipOptions, GossipOptions> configure, ILogger logger)
    {
        SettingsReader settings = new(section);
        ReadSeeds(settings);
        GossipOptions options = configure(Read(settings) with { Logger = logger });
        settings.Require(nameof(options.BindAddress), options.BindAddress is not null, "an IP address of this host");
        settings.Check<GossipOptions>();
        return options;
    }

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            _expectsPeers = await Node.JoinAsync(_seeds, cancellationToken).ConfigureAwait(false) > 0;
        }
        catch (ArgumentException error)
        {
            throw _settings.Refused<GossipOptions>(error);
        }
        catch (GossipException error)
        {
            // The seeds may start later. The node keeps asking them.
            _expectsPeers = true;
            LogAlone(_logger, error.Message);
        }

        await base.StartAsync(cancellationToken).ConfigureAwait(false);
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken).ConfigureAwait(false);
        await Node.LeaveAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Node.DisposeAsync().ConfigureAwait(false);
    }

    public override void Dispose()
    {
        base.Dispose();
        Node.DisposeAsync().AsTask().GetAwaiter().GetResult();
    }

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        int live = Node.Members.Count(member => member.IsLive);
        return Task.FromResult(
            Node.Completion.IsCompleted ? HealthCheckResult.Unhealthy("The gossip node has stopped.", Node.Completion.Exception)
            : _expectsPeers && live < 2 ? HealthCheckResult.Degraded("No other member answers; check the seeds, the port and the keys.")
            : HealthCheckResult.Healthy($"Live members: {live}."));
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Node.Completion.WaitAsync(stoppingToken);

    private static IReadOnlyList<string> ReadSeeds(SettingsReader settings) => settings.List("Seeds", text => text);

    private static Keyring ReadKeyring(SettingsReader settings)
    {
        IReadOnlyList<byte[]?> keys = settings.List(
            "Keys", text => text.Equals("None", StringComparison.OrdinalIgnoreCase) ? null : Convert.FromBase64String(text));
        return keys is [null] ? Keyring.Empty : settings.Try(Keyring.Empty, () => new Keyring(keys.Select(key => key ?? [])));
    }

    private static GossipOptions Read(SettingsReader settings)
    {
        GossipOptions options = new()
        {
            BindAddress = settings.Read<IPAddress?>(nameof(options.BindAddress), null, IPAddress.Parse)!,
            AdvertiseAddress = settings.Read<IPAddress?>(nameof(options.AdvertiseAddress), null, IPAddress.Parse),
            AdvertisePort = settings.Read<int?>(nameof(options.AdvertisePort), null, text => int.Parse(text, CultureInfo.InvariantCulture)),
            Meta = Encoding.UTF8.GetBytes(settings.Read(nameof(options.Meta), "")),
            Keyring = ReadKeyring(settings),
            Profile = ReadProfile(settings),
            Serf = ReadSerf(settings),
            DelegateVersion = settings.Read(nameof(options.DelegateVersion), default(GossipVersion), ParseVersion),
        };
        return options with
        {
            Name = settings.Read(nameof(options.Name), options.Name),
            Label = settings.Read(nameof(options.Label), options.Label),
            Port = settings.Value(nameof(options.Port), options.Port),
            VerifyIncoming = settings.Value(nameof(options.VerifyIncoming), options.VerifyIncoming),
            VerifyOutgoing = settings.Value(nameof(options.VerifyOutgoing), options.VerifyOutgoing),
            ProtocolVersion = settings.Value(nameof(options.ProtocolVersion), options.ProtocolVersion),
            Compress = settings.Value(nameof(options.Compress), options.Compress),
            MaxMembers = settings.Value(nameof(options.MaxMembers), options.MaxMembers),
            DeadNodeReclaimTime = settings.Time(nameof(options.DeadNodeReclaimTime), options.DeadNodeReclaimTime),
        };
    }

    private static GossipVersion ParseVersion(string text) =>
        text.Split(',').Select(number => byte.Parse(number, CultureInfo.InvariantCulture)).ToArray() is [var min, var max, var current]
            ? new(min, max, current)
            : throw new FormatException("Write the least, the largest and the spoken version, such as 2,5,4.");

    /// <summary>The value true, or any key below it, makes the node a member of a Serf pool.</summary>
    private static SerfOptions? ReadSerf(SettingsReader settings)
    {
        (bool? isOn, SettingsReader keys) = settings.Section<bool?>(nameof(GossipOptions.Serf), null, text => bool.Parse(text));
        SerfOptions serf = new()
        {
            Tags = keys.Map(nameof(serf.Tags)),
            KeyringFile = keys.Read<string?>(nameof(serf.KeyringFile), null, text => text),
        };
        return isOn ?? (serf.Tags.Count > 0 || serf.KeyringFile is not null) ? serf : null;
    }

    private static GossipProfile ReadProfile(SettingsReader settings)
    {
        // JSON cannot give one key both a value and a section, so Profile:Base names the profile too.
        (GossipProfile profile, SettingsReader keys) = settings.Section(nameof(GossipOptions.Profile), GossipProfile.Lan, GossipProfile.Parse);
        profile = keys.Read("Base", profile, GossipProfile.Parse);
        if (keys.Time(nameof(profile.StreamTimeout), null) is { } streamTimeout)
        {
            // Setting it, even to the profile's own value, makes it the limit of a whole exchange.
            profile = profile with { StreamTimeout = streamTimeout };
        }

        return profile with
        {
            ProbeInterval = keys.Time(nameof(profile.ProbeInterval), profile.ProbeInterval),
            ProbeTimeout = keys.Time(nameof(profile.ProbeTimeout), profile.ProbeTimeout),
            ConfirmedSuspicion = keys.Time(nameof(profile.ConfirmedSuspicion), profile.ConfirmedSuspicion),
            GossipInterval = keys.Time(nameof(profile.GossipInterval), profile.GossipInterval),
            GossipToTheDead = keys.Time(nameof(profile.GossipToTheDead), profile.GossipToTheDead),
            PushPullInterval = keys.Time(nameof(profile.PushPullInterval), profile.PushPullInterval),
            IndirectChecks = keys.Value(nameof(profile.IndirectChecks), profile.IndirectChecks),
            PingsByTcp = keys.Value(nameof(profile.PingsByTcp), profile.PingsByTcp),
            SuspicionMultiplier = keys.Value(nameof(profile.SuspicionMultiplier), profile.SuspicionMultiplier),
            SuspicionMaxMultiplier = keys.Value(nameof(profile.SuspicionMaxMultiplier), profile.SuspicionMaxMultiplier),
            Witnesses = keys.Value(nameof(profile.Witnesses), profile.Witnesses),
            AwarenessMax = keys.Value(nameof(profile.AwarenessMax), profile.AwarenessMax),
            GossipNodes = keys.Value(nameof(profile.GossipNodes), profile.GossipNodes),
            RetransmitMultiplier = keys.Value(nameof(profile.RetransmitMultiplier), profile.RetransmitMultiplier),
            ComparesDigests = keys.Value(nameof(profile.ComparesDigests), profile.ComparesDigests),
            PacketBytes = keys.Value(nameof(profile.PacketBytes), profile.PacketBytes),
        };
    }

    [LoggerMessage(4100, LogLevel.Warning, "The gossip node starts alone, and keeps asking its seeds: {Reason}")]
    private static partial void LogAlone(ILogger logger, string reason);
}
