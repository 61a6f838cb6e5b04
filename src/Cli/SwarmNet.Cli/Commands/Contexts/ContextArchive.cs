using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Commands;

/// <summary>The file of <c>context export</c> and <c>context import</c>: <c>meta.json</c> and <c>tls/ENDPOINT/FILE</c>.</summary>
internal static class ContextArchive
{
    private const int MaxFiles = 100;

    public static void Write(StoredContext context, Stream output)
    {
        using var tar = new TarWriter(output, TarEntryFormat.Ustar, leaveOpen: true);
        Add(StoredContext.MetaName, Encoding.UTF8.GetBytes(context.Meta.ToJsonString()));
        foreach (var (file, content) in context.Tls)
        {
            Add($"tls/{file}", content);
        }

        void Add(string name, byte[] content)
        {
            using var data = new MemoryStream(content);
            tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = data, Mode = PrivateFiles.Mode });
        }
    }

    /// <summary>Reads a tar or zip archive completely, so that nothing of a bad one is stored.</summary>
    public static StoredContext Read(byte[] archive)
    {
        try
        {
            var meta = Json.Absent;
            var tls = new Dictionary<string, byte[]>();
            var (size, count) = (0L, 0);
            foreach (var (name, content) in archive is [(byte)'P', (byte)'K', 3, 4, ..] ? ZipFiles(archive) : TarFiles(archive))
            {
                if ((size += content.Length) > BoundedInput.MaxBytes || ++count > MaxFiles)
                {
                    throw new CliException($"invalid context: the limit is {MaxFiles} files and {BoundedInput.MaxBytes >> 20} MiB");
                }

                if (name == StoredContext.MetaName)
                {
                    meta = Json.Parse(content);
                }
                else
                {
                    tls[name.Split('/') is ["tls", var endpoint, var file] && IsName(endpoint) && IsName(file)
                        ? $"{endpoint}/{file}"
                        : throw new CliException($"{name}: unexpected context file")] = content;
                }
            }

            return meta.Exists ? new(StoredContext.MetaOf(meta, StoredContext.MetaName), tls)
                : throw new CliException("invalid context: no metadata found");
        }
        catch (Exception error) when (error is InvalidDataException or EndOfStreamException or JsonException or FormatException)
        {
            throw new CliException($"invalid context: {error.Message}\nImport a file that 'context export' has written.");
        }
    }

    private static bool IsName(string name) =>
        name is [not '.', ..] and { Length: <= 64 } && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');

    private static IEnumerable<(string Name, byte[] Content)> TarFiles(byte[] archive)
    {
        using var tar = new TarReader(new MemoryStream(archive));
        while (tar.GetNextEntry() is { } entry)
        {
            if (entry.EntryType is TarEntryType.RegularFile or TarEntryType.V7RegularFile)
            {
                yield return (entry.Name, BoundedInput.Bytes(entry.DataStream ?? Stream.Null, entry.Name));
            }
        }
    }

    private static IEnumerable<(string Name, byte[] Content)> ZipFiles(byte[] archive)
    {
        using var zip = new ZipArchive(new MemoryStream(archive));
        foreach (var entry in zip.Entries.Where(entry => entry.Name.Length > 0))
        {
            using var content = entry.Open();
            yield return (entry.FullName, BoundedInput.Bytes(content, entry.FullName));
        }
    }
}
