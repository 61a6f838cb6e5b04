using System.Globalization;
using System.Text;
using SwarmNet.Linux;

namespace SwarmNet.Daemon;

/// <summary>The file with the daemon's process ID. Disposing removes it.</summary>
internal sealed class PidFile : IDisposable
{
    private readonly string _path;

    /// <summary>Throws <see cref="IOException"/> when the file names another process that runs.</summary>
    public PidFile(string path)
    {
        if (File.Exists(path) && int.TryParse(File.ReadLines(path).FirstOrDefault(), CultureInfo.InvariantCulture, out var other)
            && other != Environment.ProcessId && Directory.Exists($"/proc/{other}"))
        {
            throw new IOException($"the process {other} of the pidfile {path} still runs: stop it, or choose another pidfile");
        }

        Directory.CreateDirectory(Path.GetDirectoryName(path) ?? path);
        DurableFile.Replace(_path = path, Encoding.ASCII.GetBytes($"{Environment.ProcessId}"), DurableFile.Public);
    }

    public void Dispose() => File.Delete(_path);
}
