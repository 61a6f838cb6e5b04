using System.Diagnostics;
using System.Net;
using SwarmNet.Linux;

namespace SwarmNet.Dns.Tests.Clients;

/// <summary>Where the programs of <c>Programs/</c> run: a network namespace, and for each run its own <c>/etc</c>, <c>/run</c> and processes.</summary>
internal sealed class ClientHost : IDisposable
{
    private static readonly string s_programs = Path.GetFullPath("../../../Clients/Programs", AppContext.BaseDirectory);

    private readonly string _folder = Directory.CreateTempSubdirectory("swarmnet-dns-clients-").FullName;

    public ClientHost()
    {
        Namespace = NetworkNamespace.Create(Path.Combine(_folder, "net"));
        Directory.CreateDirectory(Path.Combine(_folder, "etc/systemd"));
        Configure("hosts", "127.0.0.1 localhost\n");
        Configure("nsswitch.conf", "hosts: files dns\n");
        Configure("passwd", "root:x:0:0::/:/bin/sh\nsystemd-resolve:x:991:991::/:/bin/false\n");

        // Without the last it sends no name of one label to any server.
        Configure("systemd/resolved.conf", "[Resolve]\nLLMNR=no\nMulticastDNS=no\nResolveUnicastSingleLabel=yes\n");
    }

    public NetworkNamespace Namespace { get; }

    public async Task PrepareAsync()
    {
        // systemd-resolved asks nobody while there is no link but loopback.
        await RunAsync("sh", "-ec", "ip link add eth0 type veth peer eth1; ip link set eth1 up; ip link set eth0 up; ip address add 10.9.0.2/24 dev eth0");
        await RunAsync(s_programs + "/build.sh");
    }

    /// <summary>Writes a file of the clients' <c>/etc</c>.</summary>
    public void Configure(string file, string text) => File.WriteAllText(Path.Combine(_folder, "etc", file), text);

    /// <summary>For each name its addresses, or <c>unknown</c>, or what else went wrong.</summary>
    public async Task<ILookup<string, string>> AskAsync(string client, params string[] names) =>
        (await RunAsync([s_programs + "/ask.sh", client, .. names])).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(' ', 2))
            .ToLookup(words => words[0], words => IPAddress.TryParse(words[1], out var address) ? address.ToString() : words[1]);

    /// <summary>What a command prints, which must succeed.</summary>
    public async Task<string> RunAsync(params string[] command)
    {
        const string Enter = "mount -t overlay -o lowerdir=etc:/etc etc /etc && mount -t tmpfs -o mode=755 run /run && mkdir /run/systemd && exec \"$@\"";
        string[] arguments = ["--net=" + Namespace.Path, "timeout", "-sKILL", "120", "unshare", "--pid", "--mount-proc", "--kill-child", "sh", "-c", Enter, "sh", .. command];
        using var process = Process.Start(new ProcessStartInfo("nsenter", arguments) { WorkingDirectory = _folder, RedirectStandardOutput = true, RedirectStandardError = true })!;
        var said = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        Assert.That(process.ExitCode, Is.Zero, string.Concat(said));
        return said[0];
    }

    public void Dispose()
    {
        Namespace.Dispose();
        NetworkNamespace.Delete(Namespace.Path);
        Directory.Delete(_folder, recursive: true);
    }
}
