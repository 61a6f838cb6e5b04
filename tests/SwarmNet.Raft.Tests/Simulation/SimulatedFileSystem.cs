namespace SwarmNet.Raft.Tests;

/// <summary>
/// Files in memory that crash: of a write that was not flushed any part may be there, and zeros where the file grew first; of creations, renames
/// and removals in a folder that was not synced, the first few are.
/// </summary>
internal sealed class SimulatedFileSystem : IFileSystem
{
    private const int SectorBytes = 512;

    private readonly List<(string Folder, Action<SortedDictionary<string, SimulatedFile>> Change)> _unsynced = [];
    private readonly SortedDictionary<string, SimulatedFile> _durable = new(StringComparer.Ordinal);
    private SortedDictionary<string, SimulatedFile> _files = new(StringComparer.Ordinal);
    private int _operationsLeft = int.MaxValue;

    /// <summary>A bug: see <see cref="EdgeMutant.FileNotSynced"/>.</summary>
    public bool IgnoresFlush { get; set; }

    /// <summary>A bug: see <see cref="EdgeMutant.FolderNotSynced"/>.</summary>
    public bool IgnoresSyncFolder { get; set; }

    /// <summary>Runs it, and stops it with the power after so many operations. False: it did not come to its end.</summary>
    public bool Try(Action action, int operations)
    {
        _operationsLeft = operations;
        try
        {
            action();
            return true;
        }
        catch (PowerFailure)
        {
            return false;
        }
        finally
        {
            _operationsLeft = int.MaxValue;
        }
    }

    /// <summary>What was not synced is lost, or torn.</summary>
    public void Crash(Random random)
    {
        HashSet<string> lost = [];
        foreach ((string folder, Action<SortedDictionary<string, SimulatedFile>> change) in _unsynced)
        {
            if (!lost.Contains(folder) && random.Next(3) > 0)
            {
                change(_durable);
            }
            else
            {
                lost.Add(folder);
            }
        }

        _unsynced.Clear();
        _files = new SortedDictionary<string, SimulatedFile>(_durable, StringComparer.Ordinal);
        foreach (SimulatedFile file in _files.Values)
        {
            file.Crash(random);
        }
    }

    public void CreateFolder(string path)
    {
    }

    public void SyncFolder(string path)
    {
        Spend();
        if (!IgnoresSyncFolder)
        {
            _unsynced.FindAll(change => change.Folder == path).ForEach(change => change.Change(_durable));
            _unsynced.RemoveAll(change => change.Folder == path);
        }
    }

    public string[] List(string folder, string suffix) =>
        [.. _files.Keys.Where(path => Path.GetDirectoryName(path) == folder && path.EndsWith(suffix, StringComparison.Ordinal))];

    public byte[] Read(string path) => Find(path).Content.ToArray();

    public Stream OpenRead(string path) => new MemoryStream(Find(path).Content, writable: false);

    public IFile Create(string path)
    {
        if (_files.ContainsKey(path))
        {
            throw new IOException($"{path} is there already");
        }

        SimulatedFile file = new(this);
        Change(path, files => files[path] = file);
        return file;
    }

    public IFile Open(string path) => Find(path);

    public void Move(string path, string newPath) => Change(path, files =>
    {
        if (files.Remove(path, out SimulatedFile? file))
        {
            files[newPath] = file;
        }
    });

    public void Delete(string path) => Change(path, files => files.Remove(path));

    private SimulatedFile Find(string path) => _files.GetValueOrDefault(path) ?? throw new FileNotFoundException(path);

    private void Change(string path, Action<SortedDictionary<string, SimulatedFile>> change)
    {
        Spend();
        change(_files);
        _unsynced.Add((Path.GetDirectoryName(path)!, change));
    }

    private void Spend()
    {
        if (_operationsLeft-- <= 0)
        {
            throw new PowerFailure();
        }
    }

    private sealed class PowerFailure : Exception;

    private sealed class SimulatedFile(SimulatedFileSystem files) : IFile
    {
        private byte[] _flushed = [];

        public byte[] Content { get; private set; } = [];

        public void Reserve(long lengthBytes)
        {
        }

        public void Write(ReadOnlySpan<byte> bytes, long offset)
        {
            files.Spend();
            byte[] content = new byte[Math.Max(Content.Length, offset + bytes.Length)];
            Content.CopyTo(content, 0);
            bytes.CopyTo(content.AsSpan((int)offset));
            Content = content;
        }

        public void SetLength(long lengthBytes)
        {
            files.Spend();
            Content = Content[..(int)lengthBytes];
        }

        public void Flush()
        {
            files.Spend();
            _flushed = files.IgnoresFlush ? _flushed : Content;
        }

        public void Crash(Random random)
        {
            if (ReferenceEquals(Content, _flushed))
            {
                return;
            }

            int least = Math.Min(_flushed.Length, Content.Length);
            int most = Math.Max(_flushed.Length, Content.Length);
            byte[] content = new byte[random.Next(3) == 0 ? random.Next(least, most + 1) : random.Next(2) == 0 ? least : most];
            bool isWhole = random.Next(2) == 0;
            for (int start = 0; start < content.Length; start += SectorBytes)
            {
                byte[] source = isWhole || random.Next(2) == 0 ? Content : _flushed;
                int count = Math.Min(Math.Min(SectorBytes, content.Length - start), source.Length - start);
                if (count > 0)
                {
                    source.AsSpan(start, count).CopyTo(content.AsSpan(start));
                }
            }

            Content = _flushed = content;
        }

        public void Dispose()
        {
        }
    }
}
