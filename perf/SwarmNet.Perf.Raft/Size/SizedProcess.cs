using System.Diagnostics;

namespace SwarmNet.Perf.Raft;

/// <summary>A running <see cref="SizedMember"/>.</summary>
internal sealed class SizedProcess : IDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(3);

    private readonly Process _process;

    private SizedProcess(Process process) => _process = process;

    /// <summary>What it has passed to write calls. A member that is alone writes only files.</summary>
    public long WrittenBytes => Field("io", "wchar:");

    public long PeakResidentBytes => Field("status", "VmHWM:") * 1024;

    /// <summary>Returns when the member has joined. <paramref name="program"/> is the command up to the program's path.</summary>
    public static async Task<SizedProcess> StartAsync(string[] program, string address, string folder, int snapshotEntries, string first)
    {
        string[] arguments = [.. program[1..], "sized-member", address, folder, $"{snapshotEntries}", first];
        ProcessStartInfo start = new(program[0], arguments) { RedirectStandardInput = true, RedirectStandardOutput = true };
        SizedProcess member = new(Process.Start(start)!);
        try
        {
            await member.ReadAsync();
            return member;
        }
        catch
        {
            member.Dispose();
            throw;
        }
    }

    public async Task<long[]> AskAsync(string command)
    {
        await _process.StandardInput.WriteLineAsync(command);
        return await ReadAsync();
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private async Task<long[]> ReadAsync()
    {
        string line = await _process.StandardOutput.ReadLineAsync().WaitAsync(s_timeout) ?? throw new IOException("A member has ended.");
        return [.. line.Split(' ').Select(long.Parse)];
    }

    private long Field(string file, string name) => long.Parse(File.ReadLines($"/proc/{_process.Id}/{file}")
        .First(line => line.StartsWith(name, StringComparison.Ordinal))[name.Length..].Trim().Split(' ')[0]);
}
