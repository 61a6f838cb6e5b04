using System.Formats.Tar;
using System.IO.Compression;

namespace SwarmNet.Features.Tests.Migration;

/// <summary>A copy of the folder that <c>tests/tools/record-docker-state.sh</c> recorded from a running Docker manager.</summary>
internal sealed class RecordedDockerState : IDisposable
{
    public RecordedDockerState()
    {
        using var file = File.OpenRead(Path.Combine(TestContext.CurrentContext.TestDirectory, "Migration", "docker-20.10.tar.gz"));
        using var tar = new GZipStream(file, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(tar, Root, overwriteFiles: true);
    }

    public string Root { get; } = Directory.CreateTempSubdirectory("swarmnet-docker-").FullName;

    /// <summary>What Docker itself answered: <c>unlock-key</c>, <c>worker-token</c> or <c>ids</c>.</summary>
    public string Answer(string name) => File.ReadAllText(Path.Combine(Root, name)).Trim();

    public void Dispose() => Directory.Delete(Root, recursive: true);
}
