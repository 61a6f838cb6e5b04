using SwarmNet.Daemon.Hosts;
using SwarmNet.Manager.Tests;

namespace SwarmNet.Daemon.Tests.Hosts;

internal sealed class ResolvConfCopiesTests
{
    [TestCase("nameserver 192.0.2.1\n", -5, ExpectedResult = "nameserver 192.0.2.3\n")]
    [TestCase("nameserver 192.0.2.1\n", 5, ExpectedResult = "nameserver 192.0.2.1\n")]
    [TestCase("nameserver 127.0.0.11\n", -5, ExpectedResult = "nameserver 127.0.0.11\n")]
    public string A_copy_follows_twice_unless_its_container_has_written_it_or_uses_the_resolver(string text, int secondsAfterStart)
    {
        using var folder = new TempFolder();
        var (path, start) = (Path.Combine(folder.Path, "resolv.conf"), new DateTimeOffset(2024, 1, 1, 0, 0, 0, TimeSpan.Zero));
        File.WriteAllText(path, text);
        File.SetLastWriteTimeUtc(path, start.UtcDateTime.AddSeconds(secondsAfterStart));
        ResolvConfCopies.Rewrite(path, start, "search example\nnameserver 192.0.2.2\n");
        ResolvConfCopies.Rewrite(path, start, "nameserver 192.0.2.3\n");
        return File.ReadAllText(path);
    }
}
