using System.Buffers.Text;
using System.Diagnostics;
using static SwarmNet.Perf.ControlPlane.Measurements;

namespace SwarmNet.Perf.ControlPlane;

/// <summary>Bytes on their way into an engine and out of it: <c>pull</c> and <c>cp</c>.</summary>
internal static class Transfers
{
    private const string Repository = "127.0.0.1:5000/perf";
    private const int FileBytes = 100_000;
    private static readonly int Layers = Smoke.Or(8, 2);
    private static readonly int LayerMegabytes = Smoke.Or(25, 1);
    private static readonly int CopyMegabytes = Smoke.Or(500, 1);
    private static readonly int Runs = Smoke.Or(3, 1);
    private static readonly string Folder = TemporaryFolder();

    /// <summary>From Debian's registry on the host's loopback interface. Both engines pull the same blobs.</summary>
    public static async Task<Figure[]> PullAsync(Engine engine)
    {
        var docker = engine.Docker;
        var host = $"-n -t {engine.Target.DaemonPids[0]}";
        await File.WriteAllTextAsync($"{Folder}/registry.yml", $$$"""
            version: 0.1
            log: {level: error, accesslog: {disabled: true}}
            storage: {filesystem: {rootdirectory: {{{Folder}}}/registry}}
            http: {addr: "127.0.0.1:5000"}
            """);
        using var registry = Process.Start("sh", ["-c", $"exec nsenter {host} docker-registry serve {Folder}/registry.yml 2>/dev/null"]);
        try
        {
            await ShellAsync($"nsenter {host} curl -sf --retry 30 --retry-delay 1 --retry-connrefused http://127.0.0.1:5000/v2/");
            if (!Directory.Exists($"{Folder}/registry/docker"))
            {
                await PushAsync(docker);
            }

            var (pull, remove) = ($"{docker} pull -q {Repository}:{Layers}", $"{docker} rmi {Repository}:{Layers} && sync");
            var cold = await MedianSecondsAsync(Runs, pull, remove);
            await ShellAsync($"{docker} pull -q {Repository}:{Layers - 1} && sync");
            var warm = await MedianSecondsAsync(Runs, pull, remove);
            await ShellAsync($"{docker} rmi {Repository}:{Layers - 1}");
            return [new($"pull of {Layers * LayerMegabytes} MB in {Layers} layers (median of {Runs})", cold, "s"), new($"the same, {Layers - 1} layers present", warm, "s")];
        }
        finally
        {
            registry.Kill();
            await registry.WaitForExitAsync();
        }
    }

    public static async Task<Figure[]> CopyAsync(Engine engine)
    {
        var docker = engine.Docker;
        await ShellAsync($"head -c {CopyMegabytes}000000 /dev/urandom >{Folder}/in && {docker} run -d --name perf busybox sleep 1000 && sync");
        var into = await MedianSecondsAsync(Runs, $"{docker} cp {Folder}/in perf:/file", "sync");
        var outOf = await MedianSecondsAsync(Runs, $"{docker} cp perf:/file {Folder}/out", $"cmp {Folder}/in {Folder}/out && rm {Folder}/out");
        await ShellAsync($"{docker} rm -f perf && rm {Folder}/in");
        return [new($"cp of {CopyMegabytes} MB into a container (median of {Runs})", into, "s"), new("the same, out of it", outOf, "s")];
    }

    /// <summary>Tag N has N layers, of files that gzip brings to three quarters. None stays in the engine.</summary>
    private static async Task PushAsync(string docker)
    {
        var random = new Random(1);
        var bytes = new byte[FileBytes / 4 * 3];
        var files = Directory.CreateDirectory($"{Folder}/layer").FullName;
        for (var layer = 1; layer <= Layers; layer++)
        {
            for (var file = 0; file < LayerMegabytes * 1_000_000 / FileBytes; file++)
            {
                random.NextBytes(bytes);
                await File.WriteAllBytesAsync($"{files}/{file}", Base64Url.EncodeToUtf8(bytes));
            }

            await ShellAsync(layer == 1
                ? $"tar c -C {files} . | {docker} import - {Repository}:1"
                : $"{docker} create --name perf {Repository}:{layer - 1} true && {docker} cp {files} perf:/layer{layer} && {docker} commit perf {Repository}:{layer} && {docker} rm perf");
        }

        await ShellAsync($"{docker} push -q {Repository}:{Layers} && {docker} push -q {Repository}:{Layers - 1} && {docker} rmi $(seq -f {Repository}:%g {Layers} -1 1) && sync");
    }

    private static string TemporaryFolder()
    {
        var folder = Directory.CreateTempSubdirectory("swarmnet-perf-");
        AppDomain.CurrentDomain.ProcessExit += (_, _) => folder.Delete(recursive: true);
        return folder.FullName;
    }
}
