using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace SwarmNet.Raft.Tests;

/// <summary>Members in this process, over TLS on addresses of the loopback network that no other test has. The first three are the first members.</summary>
internal sealed class TestMembers(CancellationToken cancellationToken) : IAsyncDisposable, ILogger
{
    // Wine cannot make keys for certificates.
    private static readonly RaftCertificates s_certificates =
        OperatingSystem.IsWindows() && Environment.GetEnvironmentVariable("WINEPREFIX") is not null
            ? RaftCertificates.None
            : RaftCertificates.SelfSigned();

    // The random start keeps this process apart from others, and counting keeps its own tests apart.
    private static int s_networks = Random.Shared.Next(254 * 256);

    private readonly TempFolder _folder = new();
    private readonly int _network = Interlocked.Increment(ref s_networks);
    private readonly ConcurrentQueue<string> _log = new();

    public ConcurrentDictionary<int, RaftCluster<int>> Running { get; } = [];

    public ConcurrentDictionary<int, Tally> Machines { get; } = [];

    /// <summary>Changes the options of a member.</summary>
    public Func<int, RaftClusterOptions, RaftClusterOptions> Change { get; set; } = static (_, options) => options;

    public RaftCluster<int> this[int member] => Running[member];

    /// <summary>macOS has only one loopback address, so outside Linux the ports differ instead.</summary>
    public string AddressOf(int member) => OperatingSystem.IsLinux()
        ? $"{NetworkOf(_network)}.{member + 1}:27000"
        : $"127.0.0.1:{10_000 + (_network % 300 * 64) + member}";

    public string FolderOf(int member) => _folder.Of($"{member}");

    public RaftClusterOptions Options(int member) => Change(member, new RaftClusterOptions
    {
        Address = AddressOf(member),
        Members = [AddressOf(0), AddressOf(1), AddressOf(2)],
        Directory = FolderOf(member),
        Certificates = s_certificates,
        // Quick to start; slow to give a leader up, on a machine that is busy.
        TickInterval = TimeSpan.FromMilliseconds(20),
        ElectionTicks = 40,
        Logger = this,
    });

    public Task StartAsync(params int[] members) => Task.WhenAll(members.Select(async member =>
        Running[member] = await RaftCluster.StartAsync(Options(member), Machines[member] = new Tally(), cancellationToken)));

    public async Task StopAsync(int member)
    {
        Running.TryRemove(member, out RaftCluster<int>? cluster);
        await cluster!.DisposeAsync();
    }

    /// <summary>The leader that all follow.</summary>
    public async Task<int> LeaderAsync()
    {
        int leader = -1;
        await UntilAsync(() => (leader = Running.Keys.FirstOrDefault(member => Running.Values.All(other => other.Leader == AddressOf(member)), -1)) >= 0);
        return leader;
    }

    public Task UntilLoggedAsync(string text) => UntilAsync(() => _log.Any(line => line.Contains(text, StringComparison.Ordinal)));

    public async Task UntilAsync(Func<bool> condition)
    {
        while (!condition())
        {
            await Task.Delay(5, cancellationToken);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Running.Keys.Select(StopAsync));
        _folder.Dispose();
        if (cancellationToken.IsCancellationRequested)
        {
            TestContext.Out.WriteLine(string.Join('\n', _log.Take(200)));
        }
    }

    private static string NetworkOf(int number) => $"127.{1 + (number / 256 % 254)}.{number % 256}";

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _log.Enqueue(formatter(state, exception) + exception);
}
