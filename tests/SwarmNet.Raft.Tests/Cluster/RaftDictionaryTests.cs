using System.Collections.Concurrent;
using System.Formats.Tar;
using System.IO.Compression;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace SwarmNet.Raft.Tests;

[CancelAfter(120_000)]
public sealed partial class RaftDictionaryTests
{
    private const ulong Any = DictionaryCommand.AnyVersion;

    [Test]
    public async Task A_version_is_never_used_again_and_bad_input_changes_nothing(CancellationToken token)
    {
        await using TestMembers members = new(token);
        RaftClusterOptions options = members.Options(0) with { Members = [members.AddressOf(0)] };
        await using (RaftDictionary<string> words = await RaftDictionary.StartAsync(options, Json.Default.String, token))
        {
            ulong first = await words.SetAsync("b", "one", token);
            bool[] outcomes =
            [
                await words.CompareAndSetAsync("b", 0, "two", token), await words.CompareAndSetAsync("b", Any, "two", token),
                await words.CompareAndRemoveAsync("b", first, token), await words.RemoveAsync("b", token),
                await words.CompareAndSetAsync("b", 0, "one", token), await words.CompareAndRemoveAsync("b", first, token),
            ];
            await words.SetAsync("a", "ü", token);

            Assert.That(outcomes, Is.EqualTo([false, false, true, false, true, false]));
            foreach ((string key, string value) in new[] { ("", ""), ("\ud800", ""), (new('ü', 513), ""), ("c", new string('x', 1 << 20)) })
            {
                Assert.That(async () => await words.SetAsync(key, value, token), Throws.InstanceOf<ArgumentException>());
            }

            Assert.That(async () => await words.Cluster.ProposeAsync(new byte[1], token), Throws.InvalidOperationException);
            Assert.That((await words.ListAsync("", token)).Select(entry => entry.Value), Is.EqualTo(["ü", "one"]));
        }

        Assert.That(() => RaftDictionary.StartAsync(options, Json.Default.ValueTupleInt32Int32, token), Throws.ArgumentException);
        await using RaftDictionary<int> numbers = await RaftDictionary.StartAsync(options, Json.Default.Int32, token);
        Assert.That(async () => await numbers.GetAsync("b", token), Throws.TypeOf<JsonException>().With.Message.Contains("value of b"));
    }

    /// <summary>The expected entries are the release's own answer, which was recorded beside its files.</summary>
    [TestCase("17ea176a")]
    public async Task The_folder_of_a_release_opens_whole_and_takes_writes(string release, CancellationToken token)
    {
        const string Recorded = "127.0.0.1:27901";
        await using TestMembers members = new(token);
        RaftClusterOptions options = members.Options(0) with
        {
            Address = Recorded,
            Members = [Recorded],
            Listen = IPEndPoint.Parse(members.AddressOf(0)),
        };
        string archive = Path.Combine(AppContext.BaseDirectory, "Cluster", "Recorded", $"dictionary-{release}.tar.gz");
        await using (GZipStream files = new(File.OpenRead(archive), CompressionMode.Decompress))
        {
            await TarFile.ExtractToDirectoryAsync(files, Directory.CreateDirectory(members.FolderOf(0)).FullName, false, token);
        }

        RaftDictionaryEntry<string>[] expected = JsonSerializer.Deserialize<RaftDictionaryEntry<string>[]>(
            await File.ReadAllTextAsync(Path.Combine(members.FolderOf(0), "entries.json"), token))!;
        await using RaftDictionary<string> words = await RaftDictionary.StartAsync(options, Json.Default.String, token);

        Assert.That(await words.ListAsync("", token), Has.Count.EqualTo(30).And.EqualTo(expected));
        Assert.That(await words.CompareAndSetAsync(expected[0].Key, expected[0].Version, "new", token), Is.True);
    }

    [Test]
    public void Format_1_stays_readable_and_others_are_refused()
    {
        const string Command = "534E4401" + "0700000000000000" + "0100" + "6B" + "32";
        const string Snapshot = "534E4401" + "01000000" + "016B" + "0700000000000000" + "01000000" + "31";
        DictionaryMachine machine = new();
        machine.RestoreSnapshot(7, new MemoryStream(Convert.FromHexString(Snapshot)));
        using MemoryStream again = new();
        machine.CaptureSnapshot()(again);

        Assert.That(Convert.ToHexString(again.ToArray()), Is.EqualTo(Snapshot));
        Assert.That(Convert.ToHexString(DictionaryCommand.Write("k", 7, "2"u8)), Is.EqualTo(Command));
        Assert.That(machine.Apply(8, Convert.FromHexString(Command)), Is.EqualTo(8));
        Assert.That(() => machine.Apply(9, "SND\x02"u8), Throws.TypeOf<RaftException>().With.Message.Contains("has format 2"));
        Assert.That(() => machine.Apply(9, "{}"u8), Throws.TypeOf<RaftException>().With.Message.Contains("another state machine"));
    }

    [Test]
    public void A_full_dictionary_refuses_the_same_writes_after_a_snapshot()
    {
        byte[][] commands = [Set("ä", 50), Set("b", 47), Set("c", 1), Set("b", 48), Set("ä", 0), Set("c", 1)];
        DictionaryMachine machine = new(maxBytes: 300);

        Assert.That(
            commands.Select((command, index) => machine.Apply((ulong)index + 1, command) == DictionaryMachine.Full).ToList(),
            Is.EqualTo([false, false, true, true, false, false]));
        StateMachineCheck.Run(
            () => new DictionaryMachine(maxBytes: 300), commands,
            one => string.Join(' ', one.List("").Select(entry => (entry.Key, entry.Value.Version)).Order()));

        static byte[] Set(string key, int bytes) => DictionaryCommand.Write(key, Any, new byte[bytes]);
    }

    [Test]
    public async Task Reads_and_compare_and_sets_are_linearizable_while_members_restart(CancellationToken token)
    {
        await using TestMembers members = new(token) { Change = (_, options) => options with { SnapshotEntries = 20 } };
        RaftDictionary<int>[] all = await Task.WhenAll(Enumerable.Range(0, 3).Select(StartAsync));
        Random random = new(TestSeed.Next());
        History history = new();
        try
        {
            for (int key = 0; key < TestSeed.LongCount(60, "SWARMNET_HISTORIES"); key++)
            {
                Task clients = Task.WhenAll(Enumerable.Range(0, 4).Select(client => history.PlayAsync(all, client, key)));
                int victim = random.Next(3);
                await Task.Delay(random.Next(20), token);
                await all[victim].DisposeAsync();
                all[victim] = await StartAsync(victim);
                await clients;

                List<Operation> operations = [.. history.Operations.Where(operation => operation.Key == key)];
                Assert.That(LinearizabilityChecker.IsLinearizable(operations, out bool givenUp) && !givenUp, string.Join('\n', operations));
            }
        }
        finally
        {
            await Task.WhenAll(all.Select(one => one.DisposeAsync().AsTask()));
        }

        Assert.That(history.Operations.Any(operation => operation is { IsWrite: true, Returned: not Operation.Never }));

        Task<RaftDictionary<int>> StartAsync(int member) => RaftDictionary.StartAsync(members.Options(member), Json.Default.Int32, token);
    }

    /// <summary>Each value is written once, so it stands for its version.</summary>
    private sealed class History
    {
        private int _clock;

        public ConcurrentQueue<Operation> Operations { get; } = [];

        private int Now => Interlocked.Increment(ref _clock);

        public async Task PlayAsync(RaftDictionary<int>[] members, int client, int key)
        {
            for (int turn = client; turn < client + 15; turn++)
            {
                Operation? write = null;
                try
                {
                    int called = Now;
                    (_, int value, ulong version) = await members[turn % 3].GetAsync($"{key}") ?? new("", 0, 0);
                    Operations.Enqueue(new() { Key = key, IsWrite = false, Value = value, Called = called, Returned = Now });
                    called = Now;
                    write = new() { Key = key, IsWrite = true, Expected = value, Value = called, Called = called };
                    bool isSet = await members[(turn + 1) % 3].CompareAndSetAsync($"{key}", version, called);
                    Operations.Enqueue(
                        new() { Key = key, IsWrite = isSet, Expected = value, Value = called, Called = called, Returned = Now });
                }
                catch (RaftProposalLostException lost) when (lost is not RaftStoppedException && write is not null)
                {
                    Operations.Enqueue(write);
                }
                catch (RaftException)
                {
                    await Task.Delay(5);
                }
            }
        }
    }

    [JsonSerializable(typeof(string))]
    [JsonSerializable(typeof(int))]
    [JsonSerializable(typeof((int, int)))]
    private sealed partial class Json : JsonSerializerContext;
}
