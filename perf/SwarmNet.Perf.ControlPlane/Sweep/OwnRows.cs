using System.Globalization;
using static SwarmNet.Perf.ControlPlane.Sweep.Series;

namespace SwarmNet.Perf.ControlPlane.Sweep;

/// <summary>The rows that have no equal in Docker.</summary>
internal static class OwnRows
{
    private static readonly int Megabytes = Smoke.Or(500, 10);

    /// <summary>On a stack of 20 services, of which one has a task, a config and a secret.</summary>
    public static async Task AdditionsAsync(Series series)
    {
        if (!series.Engine.IsOurs)
        {
            return;
        }

        var (cli, folder) = (series.Cli, TransferRows.Folder);
        var (file, value) = ($"{folder}/own.yaml", $"{folder}/value");
        var deploy = $"V=$$ {cli} stack deploy -d --resolve-image never -c {file} own 2>&1";
        await File.WriteAllTextAsync(file, $$"""
            configs: {conf: {file: value} }
            secrets: {key: {file: value} }
            services:
              one: {image: busybox, command: sleep 1d, stop_signal: SIGKILL}
              files: {image: busybox, configs: [conf], secrets: [key], deploy: {replicas: 0} }
            {{Repeat(18, n => $"  s{n}: {{image: busybox, environment: [V], deploy: {{replicas: 0}}}}")}}
            """);
        await series.RunAsync($"echo 0 >{value}\n{deploy}\nsleep 6\n{deploy}\nsleep 1");
        await TimeAsync("why: the swarm", "why");
        await TimeAsync("doctor: three nodes", "doctor");
        await TimeAsync("network doctor: one node", "network doctor");
        await TimeAsync("audit: 100 entries", "audit");
        await TimeAsync("backup: the swarm", $"backup {folder}/backup", after: $"rm {folder}/backup");
        await TimeAsync("access create: a token", "access create perf", after: $"{cli} access rm perf");
        await TimeAsync("access rm: a token", "access rm perf", $"{cli} access create perf 2>&1");
        await TimeAsync("access ls: none", "access ls");
        await TimeAsync("access whoami: the socket's user", "access whoami");
        await TimeAsync("invitation ls: none", "invitation ls");
        await TimeAsync("service history: two versions", "service history own_s1");
        await TimeAsync("service rebalance: nothing to move", "service rebalance");
        await TimeAsync("stack history: two deployments", "stack history own");
        await TimeAsync("stack plan: 20 services", $"stack plan --resolve-image never -c {file} own || [ $? = 2 ]");
        await TimeAsync("stack export: 20 services", "stack export own");
        await TimeAsync("stack rollback: 18 services", "stack rollback -d own 1", $"{deploy} && sleep 1", runs: 1);
        await TimeAsync("config update: one service", $"config update -d own_conf {value}", $"date +%N >{value}");
        await TimeAsync("secret update: one service", $"secret update -d own_key {value}", $"date +%N >{value}");
        await series.RunAsync($"{cli} stack rm --detach=false own");

        // Commands that examine the swarm exit with 1 if they find something.
        Task TimeAsync(string title, string command, string before = "", string after = "", int? runs = null) => series.TimeAsync(
            title, runs ?? Few, $"{{ {cli} {command}; }} 2>&1{(command is "why" or "doctor" ? " || [ $? = 1 ]" : "")}", before, after,
            "Docker has no equal");
    }

    /// <summary>The peak memory of the client and of the manager's daemon together, against that for a tenth of the input.</summary>
    public static async Task MemoryAsync(Series series)
    {
        if (!series.Engine.IsOurs)
        {
            return;
        }

        var small = await PeaksAsync(series, Megabytes / 10);
        foreach (var ((title, peak), (_, reference)) in (await PeaksAsync(series, Megabytes)).Zip(small))
        {
            series.Figures.Add(new($"{title}, memory for {Megabytes} MB", peak, "MiB") { Other = ("a tenth of that", reference, 1.5) });
        }
    }

    private static async Task<List<(string Title, double MiB)>> PeaksAsync(Series series, int megabytes)
    {
        var (cli, folder) = (series.Cli, Directory.CreateDirectory($"{TransferRows.Folder}/memory").FullName);
        var daemon = $"/proc/{series.Engine.Target.DaemonPids[0]}";
        List<(string, double)> peaks = [];
        await File.WriteAllTextAsync($"{folder}/Dockerfile", "FROM busybox\nCOPY file /\n");
        await series.RunAsync($"""
            head -c {megabytes}000000 /dev/urandom >{folder}/file
            {ContainerRows.Create()}
            POST containers/perf/start
            {cli} service create -q --name far --stop-signal KILL --constraint node.hostname==node2 busybox sleep 1d
            {cli} create --name lines --log-opt max-size=1g busybox sh -c 'yes {new string('x', 99)} | head -c {megabytes}000000'
            """);
        await MeasureAsync("image build: a context", $"build -q -t perf {folder}");
        await MeasureAsync("container cp: in", $"cp {folder}/file perf:/file");
        await MeasureAsync("container cp: out", "cp perf:/file - | wc -c");
        await MeasureAsync("container exec: input", $"exec -i perf wc -c <{folder}/file");
        await MeasureAsync("service exec: a worker's output", $"service exec far head -c {megabytes}000000 /dev/zero | wc -c");
        await MeasureAsync("container export: a file", $"export -o {folder}/tar perf");
        await MeasureAsync("volume import: a file", $"volume import --node node1 perf <{folder}/tar");
        await MeasureAsync("volume export: a file", "volume export perf | wc -c");
        await MeasureAsync("image import: a file", $"import {folder}/tar imported");
        await MeasureAsync("image save: a file", $"save -o {folder}/tar imported");
        await series.RunAsync("DELETE images/imported");
        await MeasureAsync("image load: a file", $"load -i {folder}/tar");
        await MeasureAsync("container start: attached", "start -a lines | wc -c");
        await MeasureAsync("container logs: lines", "logs lines | wc -c");
        await series.RunAsync($"""
            {cli} rm -f perf lines && {cli} rmi perf imported && {cli} service rm far
            POST build/prune
            {cli} volume rm perf && rm -r {folder}
            """);
        return peaks;

        async Task MeasureAsync(string title, string command)
        {
            // proc_pid_clear_refs(5): 5 resets the peak.
            await File.WriteAllTextAsync($"{daemon}/clear_refs", "5");
            await series.RunAsync($"/usr/bin/time -f %M -o {folder}/peak {cli} {command}");
            var ofDaemon = File.ReadLines($"{daemon}/status").First(line => line.StartsWith("VmHWM:", StringComparison.Ordinal));

            // For a command that has failed, the file starts with a sentence, and this throws.
            var ofClient = double.Parse(await File.ReadAllTextAsync($"{folder}/peak"), CultureInfo.InvariantCulture);
            peaks.Add((title, (ofClient + double.Parse(ofDaemon["VmHWM:".Length..^"kB".Length], CultureInfo.InvariantCulture)) / 1024));
        }
    }
}
