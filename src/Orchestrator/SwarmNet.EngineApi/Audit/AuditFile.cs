using System.Text.Json;

namespace SwarmNet.EngineApi.Audit;

/// <summary>Lines of JSON in a file of bounded size, and the file before it (<c>.1</c>). Throws <see cref="IOException"/> and <see cref="UnauthorizedAccessException"/>.</summary>
internal sealed class AuditFile(string path, int maxBytes)
{
    private readonly Lock _lock = new();

    /// <summary>The kernel has the line on return: it outlives the daemon, not the power.</summary>
    public void Append(ReadOnlySpan<byte> line)
    {
        lock (_lock)
        {
            if (new FileInfo(path) is not { Exists: true } known)
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path)!, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            }
            else if (known.Length + line.Length > maxBytes)
            {
                File.Move(path, path + ".1", overwrite: true);
            }

            using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
            var end = RandomAccess.GetLength(file);
            Span<byte> last = stackalloc byte[1];
            if (end > 0 && RandomAccess.Read(file, last, end - 1) == 1 && last[0] != '\n')
            {
                // A full disk has cut the line before.
                RandomAccess.Write(file, "\n"u8, end++);
            }

            RandomAccess.Write(file, line, end);
        }
    }

    /// <summary>The whole lines, last first.</summary>
    public IEnumerable<AuditRecord> ReadBackwards()
    {
        byte[][] files;
        lock (_lock)
        {
            files = [.. new[] { path, path + ".1" }.Where(File.Exists).Select(File.ReadAllBytes)];
        }

        foreach (var bytes in files)
        {
            for (var end = bytes.Length - 1; end > 0;)
            {
                var start = Array.LastIndexOf(bytes, (byte)'\n', end - 1) + 1;
                if (Parse(bytes.AsSpan(start..end)) is { } entry)
                {
                    yield return entry;
                }

                end = start - 1;
            }
        }
    }

    private static AuditRecord? Parse(ReadOnlySpan<byte> line)
    {
        try
        {
            return JsonSerializer.Deserialize(line, CoreJson.Wire.TypeOf<AuditRecord>());
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
