using System.Diagnostics;
using SwarmNet.Engine.Tests;

namespace SwarmNet.Agent.Tests.Storage;

/// <summary>A file system of 1 MiB that a test can fill. Needs root.</summary>
internal sealed class SmallDisk : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public SmallDisk() => Run("mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", Path);

    public string Path => _folder.Path;

    public void Fill() => File.WriteAllBytes(_folder["ballast"], new byte[new DriveInfo(Path).AvailableFreeSpace]);

    public void Free() => File.Delete(_folder["ballast"]);

    public void Dispose()
    {
        Run("umount", "--lazy", Path);
        _folder.Dispose();
    }

    private static void Run(string program, params string[] arguments)
    {
        using var process = Process.Start(program, arguments);
        process.WaitForExit();
        Assert.That(process.ExitCode, Is.Zero, program);
    }
}
