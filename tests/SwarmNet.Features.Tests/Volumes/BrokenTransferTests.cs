using System.IO.Pipelines;
using System.Security.Cryptography;
using SwarmNet.Features.Volumes.Standbys;

namespace SwarmNet.Features.Tests.Volumes;

/// <summary>A sender that does not end keeps its snapshot, so that the volume is never copied again.</summary>
[Category("Kernel")]
internal sealed class BrokenTransferTests
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private string _folder = null!;

    [SetUp]
    public void Create() => _folder = Directory.CreateTempSubdirectory("broken-transfer-").FullName;

    [TearDown]
    public void Remove() => Directory.Delete(_folder, recursive: true);

    [Test]
    public async Task Both_ends_give_up_a_congested_transfer([Values] bool inputEndsFirst, [Values] bool isCancelled)
    {
        var (source, target) = (Directory.CreateDirectory($"{_folder}/a/data"), Directory.CreateDirectory($"{_folder}/b/data"));
        await File.WriteAllBytesAsync($"{source.FullName}/file", RandomNumberGenerator.GetBytes(16 << 20));
        using var leader = new CancellationTokenSource();
        var (forth, back, sent) = (new Pipe(), new Pipe(), 0);
        TaskCompletionSource congested = new(TaskCreationOptions.RunContinuationsAsynchronously), broken = new();
        var toSender = new RsyncPeer(forth.Reader.AsStream(), async (data, token) => await back.Writer.WriteAsync(data, token));
        var receiving = Rsync.ReceiveAsync(target.FullName, null, isThorough: false, toSender, leader.Token);
        var sending = Rsync.SendAsync(source.FullName, new RsyncPeer(back.Reader.AsStream(), SendAsync), leader.Token);
        await congested.Task.WaitAsync(s_timeout);

        // The sender's rsync has a dd that feeds it, whose child drains it.
        var feeder = ProcessesWith("cmdline", source.FullName).SelectMany(CopiersOf).Single();
        var drainer = CopiersOf(feeder).Single();
        Until(() => Read(drainer, "wchan").Contains("pipe_w"), "the pipe is full");
        if (inputEndsFirst)
        {
            await back.Writer.CompleteAsync();
            Until(() => Read(feeder, "cmdline") == "", "the end of the input is noticed");
        }

        await (isCancelled ? leader.CancelAsync() : Task.CompletedTask);
        broken.SetException(new IOException("the connection was reset"));
        await forth.Writer.CompleteAsync();

        await Task.WhenAny(Task.WhenAll(sending, receiving)).WaitAsync(s_timeout);
        Assert.That(sending.IsCompletedSuccessfully || receiving.IsCompletedSuccessfully, Is.False);

        async ValueTask SendAsync(ReadOnlyMemory<byte> data, CancellationToken token)
        {
            sent += data.Length;
            if (sent > 1 << 20)
            {
                congested.SetResult();
                await broken.Task.WaitAsync(token);
            }

            await forth.Writer.WriteAsync(data, token);
        }
    }

    private static void Until(Func<bool> condition, string what) => Assert.That(SpinWait.SpinUntil(condition, s_timeout), Is.True, what);

    private static IEnumerable<string> CopiersOf(string parent) =>
        ProcessesWith("status", $"\nPPid:\t{parent}\n").Where(pid => Read(pid, "comm") == "dd\n");

    private static IEnumerable<string> ProcessesWith(string file, string text) => new DirectoryInfo("/proc").GetDirectories()
        .Select(folder => folder.Name).Where(name => name.All(char.IsAsciiDigit) && Read(name, file).Contains(text));

    /// <summary>Empty once the process has ended.</summary>
    private static string Read(string pid, string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/{file}");
        }
        catch (IOException)
        {
            return "";
        }
    }
}
