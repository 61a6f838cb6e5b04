using System.Text.Json;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Migration;

/// <summary>The journal on disk, locked for one command at a time.</summary>
internal sealed class JournalFile : IDisposable
{
    private readonly string _path;
    private readonly FileStream _lock;

    public JournalFile(string folder)
    {
        Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        _path = Path.Combine(folder, "journal.json");
        try
        {
            _lock = new FileStream(Path.Combine(folder, "lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e) when (e.HResult == (int)Errno.EAGAIN)
        {
            throw new CliException("Another \"swarm migrate\" is running on this host. Wait for it.");
        }
    }

    /// <summary>Null if no migration has begun. A damaged journal is an error, because a new one could overwrite newer data.</summary>
    public MigrationJournal? Load()
    {
        try
        {
            return !StoredPath.IsFile(_path) ? null
                : JsonSerializer.Deserialize(File.ReadAllBytes(_path), MigrationJournalJson.Default.MigrationJournal)
                    ?? throw new JsonException("It is null.");
        }
        catch (JsonException e)
        {
            throw new CliException($"The journal {_path} cannot be read, so nothing was changed. Restore or correct it. {e.Message}");
        }
    }

    public void Save(MigrationJournal journal)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(journal, MigrationJournalJson.Default.MigrationJournal);
        if (!StoredPath.IsFile(_path) || !File.ReadAllBytes(_path).AsSpan().SequenceEqual(bytes))
        {
            DurableFile.Replace(_path, bytes, DurableFile.Secret);
        }
    }

    public void Dispose() => _lock.Dispose();
}
