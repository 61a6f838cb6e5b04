using System.Diagnostics;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using SwarmNet.Raft;

namespace SwarmNet.Perf.Raft;

/// <summary>
/// A process with a member of a large dictionary. It answers each line of its input with a line of numbers. Arguments: ADDRESS FOLDER
/// SNAPSHOT-ENTRIES MEMBER..., where 0 entries leave the default.
/// </summary>
internal sealed partial class SizedMember : ILogger
{
    /// <summary>Of an entry of the state, in a snapshot.</summary>
    public const int EntryBytes = 1000;

    private const int Clients = 1000;
    private const int HotKeys = 100;
    private const int SnapshotEvent = 3001;

    private RaftDictionary<string> _words = null!;
    private Task<string>? _writing;
    private volatile bool _isWriting;
    private long _snapshots;
    private long _snapshotBytes;

    public static async Task RunAsync(string[] arguments)
    {
        SizedMember member = new();
        RaftClusterOptions options = new()
        {
            Address = arguments[0],
            Directory = arguments[1],
            Members = arguments[3..],
            Certificates = RaftCertificates.None,
            Logger = member,
        };
        options = int.Parse(arguments[2]) is > 0 and int entries ? options with { SnapshotEntries = entries } : options;
        await using RaftDictionary<string> words = member._words = await RaftDictionary.StartAsync(options, TextJson.Default.String);
        Console.WriteLine(words.Cluster.Status.AppliedIndex);
        while (await Console.In.ReadLineAsync() is { } line)
        {
            Console.WriteLine(await member.AnswerAsync(line.Split(' ')[0], [.. line.Split(' ')[1..].Select(int.Parse)]));
        }
    }

    private async Task<string> AnswerAsync(string command, int[] numbers)
    {
        switch (command)
        {
            case "fill":
                // Beside the value, an entry has a key of 8 bytes, two quotes, and 13 bytes of lengths and version.
                string value = new('x', EntryBytes - 23);
                await WriteAllAsync(numbers[0], number => _words.SetAsync($"{number:D8}", value));
                await _words.Cluster.TakeSnapshotAsync();
                return "0";
            case "burst":
                await WriteAllAsync(numbers[0], number => _words.SetAsync($"hot{number % HotKeys}", "tiny"));
                return "0";
            case "start":
                _isWriting = true;
                _writing = Task.Run(() => WriteSteadilyAsync(numbers[0], numbers[1]));
                return "0";
            case "stop":
                _isWriting = false;
                return await _writing!;
            case "term":
                return $"{_words.Cluster.Status.Term}";
            case "snapshots":
                return $"{Interlocked.Read(ref _snapshots)} {Interlocked.Read(ref _snapshotBytes)}";
            default:
                throw new ArgumentException($"There is no command {command}.");
        }
    }

    private static Task WriteAllAsync(int count, Func<int, ValueTask<ulong>> write) =>
        Task.WhenAll(Enumerable.Range(0, Clients).Select(async client =>
        {
            for (int number = client; number < count; number += Clients)
            {
                await write(number);
            }
        }));

    /// <summary>
    /// Begins writes at a fixed rate, whether earlier ones have ended or not. Returns how many it began, and how many failed.
    /// </summary>
    private async Task<string> WriteSteadilyAsync(int perSecond, int bytes)
    {
        string value = new('x', bytes);
        List<Task> writes = [];
        for (Stopwatch clock = Stopwatch.StartNew(); _isWriting; await Task.Delay(2))
        {
            while (writes.Count < clock.Elapsed.TotalSeconds * perSecond)
            {
                writes.Add(_words.SetAsync($"hot{writes.Count % HotKeys}", value).AsTask());
            }
        }

        await Task.WhenAll(writes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return $"{writes.Count} {writes.Count(static write => !write.IsCompletedSuccessfully)}";
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (eventId.Id == SnapshotEvent && state is IEnumerable<KeyValuePair<string, object?>> fields)
        {
            Interlocked.Add(ref _snapshotBytes, (long)fields.First(static field => field.Key == "LengthBytes").Value!);
            Interlocked.Increment(ref _snapshots);
        }
        else if (logLevel >= LogLevel.Warning)
        {
            Console.Error.WriteLine($"{formatter(state, exception)} {exception}");
        }
    }

    [JsonSerializable(typeof(string))]
    private sealed partial class TextJson : JsonSerializerContext;
}
