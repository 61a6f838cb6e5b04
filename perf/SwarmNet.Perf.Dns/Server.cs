using System.Diagnostics;
using System.Runtime.InteropServices;

namespace SwarmNet.Perf.Dns;

/// <summary>A running server on the processor <c>SERVER_CPU</c>. This program and the clients that it starts are on another.</summary>
/// <param name="Name">Its word.</param>
/// <param name="Address">Where it listens, at port 53.</param>
/// <param name="Pid">Its first process.</param>
/// <param name="Stop">Ends it.</param>
/// <param name="Namespace">The network namespace from which it is asked.</param>
/// <param name="OnlyAddress">Of all its names, if they cannot have one each.</param>
internal sealed partial record Server(string Name, string Address, int Pid, Action Stop, string Namespace = "/proc/self/ns/net", string? OnlyAddress = null) : IDisposable
{
    private static int s_started;

    public static Server Start(string name, Role role)
    {
        if (name == "stock")
        {
            return StartStock(role);
        }

        string address = $"127.0.1.{++s_started}";
        Shell.Run($"ip address add {address}/8 dev lo");
        var process = Process.Start("sh", ["-c", $"exec taskset -c $SERVER_CPU {Configurations.Prepare(name, address, role)} >{name}.log 2>&1"]);
        return new Server(name, address, process.Id, () =>
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit();
            process.Dispose();
        });
    }

    /// <summary>In user and kernel mode, with that of its children.</summary>
    public double ProcessorSeconds() => ProcessorSeconds(Pid);

    public void Dispose() => Stop();

    /// <summary>The resolver of a container that has the names as aliases, on the engine that perf/run.sh has started.</summary>
    private static Server StartStock(Role role)
    {
        const string Docker = "\"$STOCK_SWARM\" exec 1 docker", Own = "10.1.0.2";
        File.WriteAllLines("aliases", role == Role.Zone ? Names.All.Select(static name => "--net-alias=" + name) : []);
        Shell.Run($"{Docker} network create --subnet 10.1.0.0/16 names && {Docker} run -d --name asker --network names --ip {Own} --dns {Upstream.EndPoint.Address} $(cat aliases) busybox sleep 3600 2>&1");
        int pid = int.Parse(Shell.Run("\"$STOCK_SWARM\" pid 1"));
        string inner = Shell.Run(Docker + " inspect -f {{.State.Pid}} asker");
        return new Server("stock", "127.0.0.11", pid, static () => Shell.Run($"{Docker} rm -f asker && {Docker} network rm names"), $"/proc/{pid}/root/proc/{inner}/ns/net", Own);
    }

    private static double ProcessorSeconds(int pid)
    {
        // The clock of clock_getcpuclockid(3) counts nanoseconds, where /proc counts hundredths of a second.
        long[] time = new long[2];
        return ClockGetTime((~pid << 3) | 2, time) != 0 ? throw new InvalidOperationException($"Process {pid} has ended.")
            : time[0] + (time[1] / 1e9)
                + File.ReadAllText($"/proc/{pid}/task/{pid}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries).Sum(static child => ProcessorSeconds(int.Parse(child)));
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ClockGetTime(int clock, [Out] long[] time);
}
