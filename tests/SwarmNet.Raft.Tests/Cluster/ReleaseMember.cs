using System.Reflection;
using System.Runtime.Loader;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace SwarmNet.Raft.Tests;

/// <summary>
/// A member of a dictionary that runs on this tree's library or on a release's. Only the runtime's types cross between the two.
/// </summary>
internal sealed class ReleaseMember(ReleaseMember.Library library, Dictionary<string, Func<string, Task<string>>> calls) : IAsyncDisposable
{
    public Library Version => library;

    public static async Task<ReleaseMember> StartAsync(
        Library library, string address, string[] members, string folder, CancellationToken token)
    {
        MethodInfo open = library.Tests.GetType(typeof(ReleaseMember).FullName!)!
            .GetMethod(nameof(OpenAsync), BindingFlags.NonPublic | BindingFlags.Static)!;
        var opening = (Task<Dictionary<string, Func<string, Task<string>>>>)open.Invoke(null, [address, members, folder, token])!;
        return new ReleaseMember(library, await opening);
    }

    /// <summary>Writes 300 values of 10 kB with this prefix, which causes several snapshots.</summary>
    public Task WriteAsync(string prefix) => calls["write"](prefix);

    public Task LeadAsync() => calls["lead"]("");

    /// <summary>Each key with its version and the hash of its value.</summary>
    public Task<string> ListAsync() => calls["list"]("");

    public Task<string> LibraryPathAsync() => calls["library"]("");

    public async ValueTask DisposeAsync() => await calls["stop"]("");

    private static async Task<Dictionary<string, Func<string, Task<string>>>> OpenAsync(
        string address, string[] members, string folder, CancellationToken token)
    {
        RaftClusterOptions options = new()
        {
            Address = address,
            Members = members,
            Directory = folder,
            Certificates = RaftCertificates.None,
            TickInterval = TimeSpan.FromMilliseconds(20),
            ElectionTicks = 40,
            SnapshotEntries = 50,
        };
        var type = (JsonTypeInfo<string>)JsonSerializerOptions.Default.GetTypeInfo(typeof(string));
        RaftDictionary<string> words = await RaftDictionary.StartAsync(options, type, token);
        return new()
        {
            ["write"] = prefix => RepeatAsync(async () =>
            {
                for (int i = 0; i < 300; i++)
                {
                    await words.SetAsync($"{prefix}{i}", $"{prefix}{i}".PadRight(10_000, (char)('a' + (i % 26))), token);
                }

                return "";
            }),
            ["lead"] = _ => RepeatAsync(async () =>
            {
                await words.Cluster.TransferLeadershipAsync(address, token);
                return words.Cluster.IsLeader ? "" : throw new RaftUnavailableException("Another member has taken over.");
            }),
            ["list"] = _ => RepeatAsync(async () => string.Join('\n', (await words.ListAsync("", token))
                .Select(entry => $"{entry.Key} {entry.Version} {entry.Value.GetHashCode(StringComparison.Ordinal)}"))),
            ["library"] = _ => Task.FromResult(typeof(RaftNode).Assembly.Location),
            ["stop"] = async _ =>
            {
                await words.DisposeAsync();
                return "";
            },
        };

        async Task<string> RepeatAsync(Func<Task<string>> call)
        {
            while (true)
            {
                try
                {
                    return await call();
                }
                catch (RaftException) when (!words.Cluster.Completion.IsCompleted)
                {
                    await Task.Delay(20, token);
                }
            }
        }
    }

    /// <summary>Loads this test assembly once more, on top of the packages in a folder.</summary>
    internal sealed class Library : AssemblyLoadContext
    {
        private readonly string _folder;

        public Library(string folder)
        {
            _folder = folder;
            Tests = LoadFromAssemblyPath(typeof(Library).Assembly.Location);
        }

        public Assembly Tests { get; }

        protected override Assembly? Load(AssemblyName assemblyName) => assemblyName.Name is "SwarmNet.Raft" or "SwarmNet.Linux"
            ? LoadFromAssemblyPath(Path.Combine(_folder, $"{assemblyName.Name}.dll"))
            : null;
    }
}
