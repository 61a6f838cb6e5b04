using System.Globalization;
using System.IO.Compression;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// The numbered files of a log: <c>N.json</c>, or <c>N.json.gz</c> once it is compressed. That is done beside the writer, which never waits for it; at every moment,
/// and after a crash, one of the two is whole. Thread-safe.
/// </summary>
internal sealed class LogFiles(string folder) : IDisposable
{
    private const string Compressed = ".gz";

    private readonly Lock _lock = new();
    private readonly string _unfinished = Path.Combine(folder, "compressing");
    private int _next = 1;
    private int _end;
    private bool _isBusy;
    private volatile bool _isDisposed;

    /// <summary>Ends when nothing is left to compress.</summary>
    public Task Compressing { get; private set; } = Task.CompletedTask;

    public string PathOf(int number) => Path.Combine(folder, number.ToString("D8", CultureInfo.InvariantCulture) + ".json");

    /// <summary>The lines of a file from an offset on, in bytes as they were written.</summary>
    /// <exception cref="FileNotFoundException">It is not there yet, or not any more.</exception>
    public Stream Open(int number, long offset)
    {
        try
        {
            return Skip(OpenShared(PathOf(number)), offset);
        }
        catch (FileNotFoundException)
        {
            return Skip(new GZipStream(OpenShared(PathOf(number) + Compressed), CompressionMode.Decompress), offset);
        }
    }

    /// <summary>Moves a file that nobody has read yet to an offset.</summary>
    public static Stream Skip(Stream lines, long offset)
    {
        if (lines.CanSeek)
        {
            lines.Position = offset;
            return lines;
        }

        Span<byte> passed = new byte[16 << 10];
        while (offset > 0 && Read(lines, passed[..(int)Math.Min(offset, passed.Length)]) is > 0 and var count)
        {
            offset -= count;
        }

        return lines;
    }

    /// <summary>Reads from what <see cref="Open"/> gave. A damaged file ends at the damage, and costs no other.</summary>
    public static int Read(Stream file, Span<byte> buffer)
    {
        try
        {
            return file.Read(buffer);
        }
        catch (InvalidDataException)
        {
            return 0;
        }
    }

    /// <summary>The place behind all lines in the files.</summary>
    public (int Number, long Length) End()
    {
        var last = Directory.GetFiles(folder, "*.json*")
            .Select(path => int.TryParse(Path.GetFileName(path).Split('.')[0], CultureInfo.InvariantCulture, out var number) ? number : 0)
            .DefaultIfEmpty().Max();
        return StoredPath.IsFile(PathOf(last)) ? (last, new FileInfo(PathOf(last)).Length) : (last + 1, 0);
    }

    public void Delete(int number)
    {
        lock (_lock)
        {
            File.Delete(PathOf(number));
            File.Delete(PathOf(number) + Compressed);
        }
    }

    /// <summary>Has the files from <paramref name="first"/> to before <paramref name="end"/> compressed, which nobody will write to again.</summary>
    public void Compress(int first, int end)
    {
        lock (_lock)
        {
            (_next, _end) = (Math.Max(_next, first), end);
            if (!_isBusy && _next < _end)
            {
                _isBusy = true;
                Compressing = Task.Run(CompressAllAsync);
            }
        }
    }

    /// <summary>No file is made or renamed after this.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
        }
    }

    private static FileStream OpenShared(string path) => new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 1);

    private int? Next()
    {
        lock (_lock)
        {
            _isBusy = !_isDisposed && _next < _end;
            return _isBusy ? _next++ : null;
        }
    }

    private async Task CompressAllAsync()
    {
        while (Next() is { } number)
        {
            try
            {
                await CompressAsync(PathOf(number));
            }
            catch (IOException)
            {
                // It is compressed already or taken away, or the disk is full: then it stays as it is.
            }
        }
    }

    private async Task CompressAsync(string path)
    {
        await using var lines = OpenShared(path);
        FileStream file;
        lock (_lock)
        {
            if (_isDisposed)
            {
                return;
            }

            File.Delete(_unfinished);
            file = File.Create(_unfinished);
        }

        var isWhole = false;
        try
        {
            await using (file)
            {
                await using (var packer = new GZipStream(file, CompressionLevel.Fastest, leaveOpen: true))
                {
                    var buffer = new byte[64 << 10];
                    while (!_isDisposed && await lines.ReadAsync(buffer) is > 0 and var count)
                    {
                        await packer.WriteAsync(buffer.AsMemory(0, count));
                    }
                }

                DiskSync.Flush(file);
            }

            isWhole = true;
        }
        finally
        {
            Finish(path, isWhole);
        }
    }

    private void Finish(string path, bool isWhole)
    {
        lock (_lock)
        {
            if (_isDisposed)
            {
                return;
            }

            if (isWhole && File.Exists(path))
            {
                File.Move(_unfinished, path + Compressed, overwrite: true);
                File.Delete(path);
            }

            File.Delete(_unfinished);
        }
    }
}
