using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using SwarmNet.Linux;

namespace SwarmNet.Cluster.Tests;

/// <summary>Debian's haproxy and nginx, with default settings, in front of three nodes and one task.</summary>
[Category("Kernel")]
[Category("Slow")]
[NonParallelizable]
[Category("Long")]
public sealed class LoadBalancerTests
{
    private const int Held = 500;
    private const int Requests = 1500;

    private const string Haproxy = """
        defaults
            mode tcp
            timeout connect 5s
            timeout client 10m
            timeout server 10m
        listen web
            bind 127.0.0.1:8000
            server node1 10.77.0.11:8080
            server node2 10.77.0.12:8080
            server node3 10.77.0.13:8080

        """;

    private const string Nginx = """
        daemon off;
        master_process off;
        pid nginx.pid;
        events {}
        http {
            access_log off;
            upstream web { server 10.77.0.11:8080; server 10.77.0.12:8080; server 10.77.0.13:8080; }
            server { listen 127.0.0.1:8000; location / { proxy_pass http://web; } }
        }
        """;

    [TestCase("haproxy")]
    [TestCase("nginx")]
    public async Task No_request_fails_and_no_SYN_is_repeated(string proxy)
    {
        (await CommandResult.RunAsync(Path.Combine(LabHarness.Repository, "scripts", "install-packages.sh"), [proxy], 600)).Ok();
        await using var lab = await LabHarness.SwarmAsync(3, proxy);
        await lab.ServeAsync(
            "node1", "web", "1/1", "-p", "8080:80", "--stop-signal", "KILL",
            "busybox", "sh", "-c", "mkdir /www; echo hello >/www/index.html; exec httpd -f -h /www");
        for (var node = 11; node <= 13; node++)
        {
            await lab.PageAsync($"http://10.77.0.{node}:8080/", "hello");
        }

        var (configuration, path) = (Path.Combine(lab.Folder, "proxy.conf"), Path.Combine(lab.Folder, "switch.netns"));
        await File.WriteAllTextAsync(configuration, proxy == "haproxy" ? Haproxy : Nginx);
        string[] arguments = proxy == "haproxy" ? ["-db", "-f", configuration] : ["-p", lab.Folder, "-e", "stderr", "-c", configuration];
        using var outside = NetworkNamespace.Open(path);
        using var process = Process.Start("nsenter", [$"--net={path}", $"/usr/sbin/{proxy}", .. arguments]);
        List<Socket> held = [];
        try
        {
            await lab.PageAsync("http://127.0.0.1:8000/", "hello");
            var before = await RepeatedSynsAsync(process.Id);

            // nginx connects only for a request; its connections collide with those that the task has in TIME-WAIT.
            for (var i = 0; i < (proxy == "haproxy" ? Held : 0); i++)
            {
                held.Add(await ConnectAsync(outside));

                // The server has a short backlog. This keeps it from overflowing, which would repeat SYNs too.
                await RequestAsync(await ConnectAsync(outside));
            }

            for (var i = 0; i < Requests; i++)
            {
                await RequestAsync(await ConnectAsync(outside));
            }

            Assert.That(await RepeatedSynsAsync(process.Id) - before, Is.Zero);
        }
        finally
        {
            held.ForEach(socket => socket.Dispose());
            process.Kill();
            await process.WaitForExitAsync();
        }
    }

    private static async Task<Socket> ConnectAsync(NetworkNamespace outside)
    {
        var socket = outside.CreateSocket(AddressFamily.InterNetwork, SocketType.Stream);
        await socket.ConnectAsync(IPAddress.Loopback, 8000);
        return socket;
    }

    private static async Task RequestAsync(Socket socket)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(LabHarness.PatienceSeconds));
        using var reader = new StreamReader(new NetworkStream(socket, ownsSocket: true), Encoding.ASCII);
        await socket.SendAsync("GET / HTTP/1.0\r\n\r\n"u8.ToArray(), timeout.Token);
        Assert.That(await reader.ReadToEndAsync(timeout.Token), Does.EndWith("hello\n"));
    }

    private static async Task<long> RepeatedSynsAsync(int pid)
    {
        var rows = (await File.ReadAllLinesAsync($"/proc/{pid}/net/netstat")).Select(line => line.Split(' '))
            .Where(row => row[0] == "TcpExt:").ToList();
        return long.Parse(rows[1][Array.IndexOf(rows[0], "TCPSynRetrans")], CultureInfo.InvariantCulture);
    }
}
