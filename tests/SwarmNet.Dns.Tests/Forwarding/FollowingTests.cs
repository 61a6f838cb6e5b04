namespace SwarmNet.Dns.Forwarding;

public sealed class FollowingTests
{
    [Test]
    public async Task Every_kind_of_change_to_resolv_conf_is_followed()
    {
        var (clock, folder, changes) = (new Clock(), Directory.CreateTempSubdirectory("resolv").FullName, new List<string>());
        var (path, next, stub) = ($"{folder}/resolv.conf", $"{folder}/next", $"{folder}/stub-resolv.conf");
        await using var forwarder = DnsForwarder.FromResolvConf(path, new() { Time = clock });
        var cache = new DnsCache(forwarder);
        forwarder.ServersChanged += () => changes.Add(string.Join(' ', forwarder.Servers));
        Assert.That($"{forwarder.Servers.Single()}", Is.EqualTo("127.0.0.1:53"));
        Action[] steps =
        [
            () => File.WriteAllText(path, "nameserver 10.0.0.1"),
            () => File.WriteAllText(path, ""),
            () => File.WriteAllText(path, "search test\nnameserver 10.0.0.1"),
            () => Replace(path, "nameserver 10.0.0.2\nnameserver fd00::2"),
            () => File.Delete(path),
            () => File.CreateSymbolicLink(path, "stub-resolv.conf"),
            () => Replace(stub, "nameserver 127.0.0.53\noptions edns0 trust-ad"),
            () => Replace(stub, "nameserver 10.0.0.3"),
        ];
        foreach (var step in steps)
        {
            step();
            clock.Advance(1);
            await Message.Query().To(cache, token: new(true)); // Like a hit, this does not get to the forwarder.
        }

        Directory.Delete(folder, recursive: true);
        Assert.That(changes, Is.EqualTo(new[] { "10.0.0.1:53", "10.0.0.2:53 [fd00::2]:53", "127.0.0.53:53", "10.0.0.3:53" }));
        Assert.That(clock.Timers, Is.Zero);

        void Replace(string file, string text)
        {
            File.WriteAllText(next, text);
            File.Move(next, file, overwrite: true);
        }
    }
}
