using System.Diagnostics;
using System.Threading.Channels;

namespace SwarmNet.Docs.Tests;

/// <summary>A sample's process. What it prints goes to the test's output too. Disposing kills it.</summary>
internal sealed class RunningSample : IDisposable
{
    private readonly Process _process;
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private readonly Task _reading;

    public RunningSample(string program, params string[] arguments)
    {
        _process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        _reading = ReadAllAsync(TestContext.Out);
    }

    public int Id => _process.Id;

    /// <summary>An address of the loopback network that no other test has.</summary>
    public static string LoopbackAddress() => $"127.{Random.Shared.Next(1, 255)}.{Random.Shared.Next(256)}.{Random.Shared.Next(1, 255)}";

    /// <summary>Reads on until a line has this text.</summary>
    public async Task UntilAsync(string text, CancellationToken cancellationToken)
    {
        await foreach (string line in _lines.Reader.ReadAllAsync(cancellationToken))
        {
            if (line.Contains(text, StringComparison.Ordinal))
            {
                return;
            }
        }

        Assert.Fail($"The sample ended before it printed \"{text}\".");
    }

    public void WriteLine(string line) => _process.StandardInput.WriteLine(line);

    public Task WaitForExitAsync(CancellationToken cancellationToken) => _process.WaitForExitAsync(cancellationToken);

    /// <summary>SIGKILL.</summary>
    public void Kill()
    {
        _process.Kill();
        _process.WaitForExit();
    }

    public void Dispose()
    {
        Kill();
        _reading.Wait();
        _process.Dispose();
    }

    private async Task ReadAllAsync(TextWriter log)
    {
        await Task.WhenAll(ReadAsync(_process.StandardOutput), ReadAsync(_process.StandardError)).ConfigureAwait(false);
        _lines.Writer.Complete();

        async Task ReadAsync(StreamReader reader)
        {
            while (await reader.ReadLineAsync().ConfigureAwait(false) is { } line)
            {
                await log.WriteLineAsync(line).ConfigureAwait(false);
                _lines.Writer.TryWrite(line);
            }
        }
    }
}
