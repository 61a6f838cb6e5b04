using System.Buffers.Text;
using System.Diagnostics;
using static SwarmNet.Perf.ControlPlane.Sweep.Series;

namespace SwarmNet.Perf.ControlPlane.Sweep;

/// <summary>Bytes on their way into an engine and out of it.</summary>
internal static class TransferRows
{
    public static readonly string Folder = TemporaryFolder();

    private const string Repository = "127.0.0.1:5000/perf";
    private const int FileBytes = 100_000;

    private static readonly int Layers = Smoke.Or(8, 2);
    private static readonly int LayerMegabytes = Smoke.Or(25, 1);
    private static readonly int Megabytes = Smoke.Or(500, 1);

    /// <summary>With Debian's registry on the host's loopback interface.</summary>
    public static async Task RegistryAsync(Series series)
    {
        var (docker, host) = (series.Engine.Docker, $"-n -t {series.Engine.Target.DaemonPids[0]}");
        await File.WriteAllTextAsync($"{Folder}/registry.yml", $$$"""
            version: 0.1
            log: {level: error, accesslog: {disabled: true}}
            storage: {filesystem: {rootdirectory: {{{Folder}}}/registry}}
            http: {addr: "127.0.0.1:5000"}
            """);
        using var registry = Process.Start("sh", ["-c", $"exec nsenter {host} docker-registry serve {Folder}/registry.yml 2>/dev/null"]);
        try
        {
            await series.RunAsync($"nsenter {host} curl -sf --retry 30 --retry-delay 1 --retry-connrefused http://127.0.0.1:5000/v2/");
            var size = $"{Layers * LayerMegabytes} MB in {Layers} layers";
            await MakeLayersAsync(series);
            await series.TimeAsync($"image push: {size}", 1, $"{docker} push -q {Repository}:{Layers}", "sync");
            await series.RunAsync($"{docker} push -q {Repository}:{Layers - 1} && {docker} rmi $(seq -f {Repository}:%g {Layers} -1 1)");

            var (pull, remove) = ($"{docker} pull -q {Repository}:{Layers}", $"{docker} rmi {Repository}:{Layers}");
            await series.TimeAsync($"image pull: {size}", Few, pull, "sync", remove);
            await series.RunAsync($"{docker} pull -q {Repository}:{Layers - 1}");
            await series.TimeAsync($"image pull: the same, with {Layers - 1} present", Few, pull, "sync", remove);
            await series.RunAsync($"{docker} rmi {Repository}:{Layers - 1} && rm -r {Folder}/registry");
        }
        finally
        {
            registry.Kill();
            await registry.WaitForExitAsync();
        }
    }

    public static async Task CopiesAsync(Series series)
    {
        var (cli, files) = (series.Cli, WriteFiles(Smoke.Or(100, 1), seed: 0));
        await series.RunAsync($"head -c {Megabytes}000000 /dev/urandom >{Folder}/in\n{ContainerRows.Create()}\nPOST containers/perf/start");
        await series.TimeAsync("container cp: a small file in", Many, $"{cli} cp {files}/1 perf:/small", "sync");
        await series.TimeAsync("container cp: 1,000 files in", Few, $"{cli} cp {files} perf:/files$$", "sync");
        await series.TimeAsync(
            $"container cp: {Megabytes} MB in", Few, $"{cli} cp {Folder}/in perf:/file", $"{cli} exec perf rm -f /file && sync",
            note: SweepGroups.Synced);
        await series.TimeAsync(
            $"container cp: {Megabytes} MB out", Few, $"{cli} cp perf:/file {Folder}/out", "sync",
            $"cmp {Folder}/in {Folder}/out && rm {Folder}/out");
        await series.TimeAsync($"container exec: {Megabytes} MB of output", Few, Counted($"{cli} exec perf cat /file"));
        await series.RunAsync($"DELETE containers/perf?force=1\nrm {Folder}/in");
    }

    /// <summary>Docker cannot reach a worker's task through a manager, so the peer is a copy over TLS between the same hosts.</summary>
    public static async Task WorkerAsync(Series series)
    {
        if (!series.Engine.IsOurs)
        {
            return;
        }

        var (cli, pids, zeros) = (series.Cli, series.Engine.Target.DaemonPids, $"dd if=/dev/zero bs=1000000 count={Megabytes} status=none");
        await series.RunAsync($"{cli} service create -q --name perf --stop-signal KILL --constraint node.hostname==node2 busybox sleep 1d");
        await series.TimeAsync(
            $"service exec: {Megabytes} MB from a worker", Few, Counted($"{cli} service exec perf sh -c '{zeros} 2>&-'"));
        await series.RunAsync($"{cli} service rm perf\n"
            + $"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=perf -keyout {Folder}/tls.pem -out {Folder}/tls.pem 2>&1");

        var listen = $"nsenter -n -t {pids[0]} socat -u -b 65536 OPENSSL-LISTEN:4433,reuseaddr,cert={Folder}/tls.pem,verify=0 -";
        var send = $"{zeros} | nsenter -n -t {pids[1]} socat -u -b 65536 - OPENSSL:10.77.0.11:4433,verify=0,retry=100,interval=0.01";
        var plain = new Series(series.Engine);
        await plain.TimeAsync("", Few, $"{send} & {Counted(listen)}");
        series.Figures[^1] = series.Figures[^1] with { Other = ("socat over TLS", plain.Figures[0].Value, 1.5) };
    }

    /// <summary>Makes a folder of files that gzip brings to three quarters, and returns it.</summary>
    public static string WriteFiles(int megabytes, int seed)
    {
        var (random, bytes) = (new Random(seed), new byte[FileBytes / 4 * 3]);
        var files = Directory.CreateDirectory($"{Folder}/files-{megabytes}").FullName;
        for (var file = 0; file < megabytes * 1_000_000 / FileBytes; file++)
        {
            random.NextBytes(bytes);
            File.WriteAllBytes($"{files}/{file}", Base64Url.EncodeToUtf8(bytes));
        }

        return files;
    }

    private static string Counted(string command) => $"[ $({command} | wc -c) = {Megabytes}000000 ]";

    /// <summary>Tag N has N layers.</summary>
    private static async Task MakeLayersAsync(Series series)
    {
        var docker = series.Engine.Docker;
        await series.RunAsync($"tar c -C {WriteFiles(LayerMegabytes, seed: 1)} . | {docker} import - {Repository}:1");
        for (var layer = 2; layer <= Layers; layer++)
        {
            await series.RunAsync($"""
                {docker} create --name perf {Repository}:{layer - 1} true
                {docker} cp {WriteFiles(LayerMegabytes, seed: layer)} perf:/layer{layer}
                {docker} commit perf {Repository}:{layer} && {docker} rm perf
                """);
        }
    }

    private static string TemporaryFolder()
    {
        var folder = Directory.CreateTempSubdirectory("swarmnet-perf-");
        AppDomain.CurrentDomain.ProcessExit += (_, _) => folder.Delete(recursive: true);
        return folder.FullName;
    }
}
