using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json.Nodes;

namespace SwarmNet.Perf.ControlPlane;

/// <summary>One swarm under test: its first manager's API, and its hosts on this machine.</summary>
/// <param name="Name">Shown in the table.</param>
/// <param name="Socket">Path of the manager's API socket.</param>
/// <param name="DaemonPids">Each host's daemon, the manager's first.</param>
/// <param name="ApiVersion">For example <c>v1.41</c>: both engines are asked in one version.</param>
/// <param name="KillLastHost">Command that ends the last host at once, for sh.</param>
/// <param name="Cli">The command line with its connection, for sh.</param>
/// <param name="Files">Programs that a host needs for it, without the OCI runtime that both take.</param>
internal sealed record EngineTarget(string Name, string Socket, int[] DaemonPids, string ApiVersion, string KillLastHost, string Cli, string[] Files);

/// <summary>The client code that all measurements share: plain HTTP/1.1 over the unix socket.</summary>
internal sealed class Engine : IDisposable
{
    private const string TargetKey = "Target";
    private readonly HttpClient _http;
    private readonly EngineTarget _target;

    public Engine(EngineTarget target)
    {
        _target = target;
        _http = new HttpClient(new SocketsHttpHandler
        {
            ConnectCallback = async (_, cancellationToken) =>
            {
                var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(target.Socket), cancellationToken);
                return new NetworkStream(socket, ownsSocket: true);
            },
        })
        {
            BaseAddress = new Uri($"http://engine/{target.ApiVersion}/"),
            Timeout = TimeSpan.FromMinutes(2),
        };
    }

    public EngineTarget Target => _target;

    public bool IsOurs { get; init; }

    /// <summary>The stock client with its connection to this engine, for sh.</summary>
    public string Docker => $"docker -H unix://{_target.Socket}";

    public async Task<string> CreateNetworkAsync(string name)
    {
        var created = await SendAsync(HttpMethod.Post, "networks/create", new JsonObject { ["Name"] = name, ["Driver"] = "overlay", ["CheckDuplicate"] = true });
        return (string)created["Id"]!;
    }

    public async Task<string> CreateServiceAsync(string name, int replicas, string? network)
    {
        var task = new JsonObject
        {
            ["ContainerSpec"] = new JsonObject
            {
                ["Image"] = "busybox:latest",
                ["Args"] = new JsonArray("sleep", "86400"),
                ["StopSignal"] = "SIGKILL",
                ["Init"] = false,
            },
        };
        if (network is not null)
        {
            task["Networks"] = new JsonArray(new JsonObject { [TargetKey] = network });
        }

        var created = await SendAsync(HttpMethod.Post, "services/create", new JsonObject
        {
            ["Name"] = name,
            ["TaskTemplate"] = task,
            ["Mode"] = new JsonObject { ["Replicated"] = new JsonObject { ["Replicas"] = replicas } },
        });
        return (string)created["ID"]!;
    }

    public Task ScaleAsync(string id, int replicas) => UpdateAsync(id, spec => spec["Mode"]!["Replicated"]!["Replicas"] = replicas);

    public async Task UpdateAsync(string id, Action<JsonObject> change)
    {
        var service = await SendAsync(HttpMethod.Get, $"services/{id}", null);
        var spec = service["Spec"]!.DeepClone().AsObject();
        change(spec);
        await SendAsync(HttpMethod.Post, $"services/{id}/update?version={service["Version"]!["Index"]}", spec);
    }

    /// <summary>Sends a request, and reads its answer to the end without keeping it.</summary>
    public async Task CallAsync(HttpMethod method, string path, string? body)
    {
        using var response = await AskAsync(method, path, body);
        await response.Content.CopyToAsync(Stream.Null);
    }

    public Task RemoveServiceAsync(string id) => SendAsync(HttpMethod.Delete, $"services/{id}", null);

    public Task RemoveNetworkAsync(string id) => SendAsync(HttpMethod.Delete, $"networks/{id}", null);

    public async Task<JsonArray> ServicesAsync() => (await SendAsync(HttpMethod.Get, "services", null)).AsArray();

    public async Task<JsonArray> NodesAsync() => (await SendAsync(HttpMethod.Get, "nodes", null)).AsArray();

    /// <summary>All tasks of a service, also of one that is removed already (which the API's own filter would refuse).</summary>
    public async Task<List<JsonNode>> TasksAsync(string service) =>
        [.. (await SendAsync(HttpMethod.Get, "tasks", null)).AsArray().OfType<JsonNode>().Where(t => (string?)t["ServiceID"] == service)];

    public async Task<int> RunningAsync(string service) => (await TasksAsync(service)).Count(
        t => (string)t["Status"]!["State"]! == "running" && (string)t["DesiredState"]! == "running");

    /// <summary>Seconds until the condition holds, which is asked ever less often. Fails after that many seconds.</summary>
    public static async Task<double> UntilAsync(Func<Task<bool>> condition, string what, int patience = 120)
    {
        var clock = Stopwatch.StartNew();
        while (!await condition())
        {
            if (clock.Elapsed.TotalSeconds > patience)
            {
                throw new TimeoutException($"not within {patience} s: {what}");
            }

            await Task.Delay(Math.Clamp((int)clock.ElapsedMilliseconds / 30, 2, 20));
        }

        return clock.Elapsed.TotalSeconds;
    }

    /// <summary>Proportional set size, in KiB, of the engine's processes.</summary>
    public long MemoryKiB(bool managerOnly, string? without = null) => Read(_target.DaemonPids[..(managerOnly ? 1 : ^0)], without, folder => long.Parse(
        File.ReadLines(folder + "/smaps_rollup").First(l => l.StartsWith("Pss:", StringComparison.Ordinal))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)[1],
        CultureInfo.InvariantCulture)).Sum();

    /// <summary>
    /// Processor time of the engine's processes on one host so far, in milliseconds. A process's own clock counts nanoseconds, includes
    /// threads that have ended, and does not count waiting for a processor.
    /// </summary>
    public double ProcessorMilliseconds(int host, string? without = null) => Read([_target.DaemonPids[host]], without, folder =>
    {
        if (File.ReadAllText(folder + "/cmdline").Contains("\0host-init\0", StringComparison.Ordinal))
        {
            // The lab's stand-in for init.
            return 0;
        }

        // MAKE_PROCESS_CPUCLOCK of the kernel's posix-timers, with CPUCLOCK_SCHED.
        var clock = (~int.Parse(Path.GetFileName(folder), CultureInfo.InvariantCulture) << 3) | 2;
        return ClockGetTime(clock, out var time) == 0 ? (time.Seconds * 1e3) + (time.Nanoseconds / 1e6) : 0;
    }).Sum();

    /// <summary>Reads the folders in /proc of all processes on these daemons' hosts that are not inside a container.</summary>
    private static List<T> Read<T>(int[] daemons, string? without, Func<string, T> read)
    {
        // Each host and each container has a pid namespace of its own.
        var namespaces = daemons.Select(pid => new FileInfo($"/proc/{pid}/ns/pid").LinkTarget).OfType<string>().ToHashSet();
        List<T> values = [];
        foreach (var folder in Directory.EnumerateDirectories("/proc").Where(f => int.TryParse(Path.GetFileName(f), out _)))
        {
            try
            {
                if (namespaces.Contains(new FileInfo(folder + "/ns/pid").LinkTarget ?? "") && !Ignored(File.ReadAllText(folder + "/comm").Trim()))
                {
                    values.Add(read(folder));
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidOperationException)
            {
                // The process ended while we looked.
            }
        }

        return values;

        // What only the lab needs: the hosts' first processes.
        bool Ignored(string command) => command is "docker-init" or "sleep" || command == without;
    }

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int ClockGetTime(int clock, out Timespec time);

    public void Dispose() => _http.Dispose();

    private async Task<JsonNode> SendAsync(HttpMethod method, string path, JsonObject? body)
    {
        using var response = await AskAsync(method, path, body?.ToJsonString());
        var text = await response.Content.ReadAsStringAsync();
        return text.Length == 0 ? new JsonObject() : JsonNode.Parse(text) ?? new JsonObject();
    }

    private async Task<HttpResponseMessage> AskAsync(HttpMethod method, string path, string? body)
    {
        using var request = new HttpRequestMessage(method, path);
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return response.IsSuccessStatusCode ? response : throw new InvalidOperationException(
            $"{_target.Name}: {method} {path}: {(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}");
    }

    private readonly record struct Timespec(nint Seconds, nint Nanoseconds);
}
