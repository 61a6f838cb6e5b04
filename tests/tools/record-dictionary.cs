#:project ../../src/Raft/SwarmNet.Raft/SwarmNet.Raft.csproj
#:property PublishAot=false
#:property GenerateProgramFile=false

// Records the folder of a RaftDictionary, for the test that later releases open it. Run it once in a checkout of each release:
//   dotnet run tests/tools/record-dictionary.cs tests/SwarmNet.Raft.Tests/Cluster/Recorded/dictionary-RELEASE.tar.gz
// The folder has a snapshot, and a log after it that changes and removes some of the snapshot's keys.
using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using SwarmNet.Raft;

const string Address = "127.0.0.1:27901";
string folder = Directory.CreateTempSubdirectory().FullName;
var type = (JsonTypeInfo<string>)JsonSerializerOptions.Default.GetTypeInfo(typeof(string));
RaftClusterOptions options = new() { Address = Address, Members = [Address], Directory = folder, Certificates = RaftCertificates.None };
await using (RaftDictionary<string> words = await RaftDictionary.StartAsync(options with { SnapshotEntries = 20 }, type))
{
    for (int number = 0; number < 30; number++)
    {
        await words.SetAsync($"key/{number:00}", $"value {number}");
    }

    while (!Directory.EnumerateFiles(folder, "*.snap", SearchOption.AllDirectories).Any(file => new FileInfo(file).Length > 300))
    {
        await Task.Delay(10);
    }
}

await using (RaftDictionary<string> words = await RaftDictionary.StartAsync(options, type))
{
    await words.SetAsync("key/01", "changed");
    await words.RemoveAsync("key/02");
    await words.SetAsync("schlüssel", "später");
    await File.WriteAllTextAsync(Path.Combine(folder, "entries.json"), JsonSerializer.Serialize(await words.ListAsync("")));
}

await using GZipStream archive = new(File.Create(args[0]), CompressionLevel.SmallestSize);
await TarFile.CreateFromDirectoryAsync(folder, archive, includeBaseDirectory: false);
Directory.Delete(folder, recursive: true);
