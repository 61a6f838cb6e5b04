using System.Text;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cli.Commands;

/// <summary>A folder as a build context: a tar archive without what <c>.dockerignore</c> excludes.</summary>
internal sealed class BuildFolder
{
    private const string IgnoreFile = ".dockerignore";

    // For a Dockerfile from outside the folder.
    private const string AddedName = ".dockerfile.swarm";

    private readonly string _folder;
    private readonly string[] _ignored;
    private readonly IgnoreRules _rules;
    private readonly byte[]? _added;

    /// <param name="folder">The context.</param>
    /// <param name="dockerfile">A path, <c>-</c> for <paramref name="input"/>, or empty for the default.</param>
    /// <param name="input">Opens the standard input.</param>
    public BuildFolder(string folder, string dockerfile, Func<Stream> input)
    {
        _folder = Directory.Exists(folder) ? Path.GetFullPath(folder)
            : throw new CliException($"unable to prepare context: path \"{folder}\" not found: give a folder, or - for an archive");
        _ignored = File.Exists($"{_folder}/{IgnoreFile}") ? File.ReadAllLines($"{_folder}/{IgnoreFile}") : [];
        _rules = new IgnoreRules(_ignored);
        var path = dockerfile.Length > 0 ? Path.GetFullPath(dockerfile)
            : ((string[])[$"{_folder}/Dockerfile", $"{_folder}/dockerfile"]).FirstOrDefault(File.Exists, $"{_folder}/Dockerfile");
        if (dockerfile != "-" && !File.Exists(path))
        {
            throw new CliException($"unable to prepare context: there is no Dockerfile at {path}: name one with --file");
        }

        Dockerfile = Path.GetRelativePath(_folder, path);
        if (dockerfile == "-" || Dockerfile.StartsWith("../", StringComparison.Ordinal) || _rules.Ignores(Dockerfile)
            || new FileInfo(path).LinkTarget is not null)
        {
            using var source = dockerfile == "-" ? input() : File.OpenRead(path);
            using var content = new MemoryStream();
            source.CopyTo(content);
            (Dockerfile, _added) = (AddedName, content.ToArray());
        }
    }

    /// <summary>The Dockerfile's path in the archive.</summary>
    public string Dockerfile { get; }

    /// <summary>Writes the context for <c>build -</c>. The input is an archive, or else a Dockerfile that has no other files.</summary>
    public static void WriteInput(Stream input, Stream output)
    {
        var head = new byte[512];
        head = head[..input.ReadAtLeast(head, head.Length, throwOnEndOfStream: false)];

        // Tar headers and compressed data have bytes that a text does not have.
        if (head.Any(value => value < '\t' || value is 0x1F) || head is [0x28, 0xB5, ..])
        {
            output.Write(head);
            input.CopyTo(output);
            return;
        }

        using var text = new MemoryStream();
        text.Write(head);
        input.CopyTo(text);
        var writer = new ArchiveWriter(output);
        AddFile(writer, nameof(Dockerfile), text.ToArray());
        writer.Finish();
    }

    public void Write(Stream output)
    {
        var writer = new ArchiveWriter(output);
        AddFolder(writer, "");
        if (_added is not null)
        {
            // The engine leaves both files out of the image if the ignore file names them.
            string[] own = File.Exists($"{_folder}/{IgnoreFile}") ? [] : [IgnoreFile];
            AddFile(writer, AddedName, _added);
            AddFile(writer, IgnoreFile, Encoding.UTF8.GetBytes(string.Join('\n', [.. _ignored, .. own, AddedName, ""])));
        }

        writer.Finish();
    }

    private static void AddFile(ArchiveWriter writer, string name, byte[] content) =>
        writer.Add(new(ArchiveEntryType.File, name) { Size = content.Length, Mode = 0b110_100_100 }, new MemoryStream(content));

    private void AddFolder(ArchiveWriter writer, string prefix)
    {
        foreach (var name in FileNodes.List($"{_folder}/{prefix}").Order(StringComparer.Ordinal).Select(name => prefix + name))
        {
            using var file = new ScopedFile(FileDescriptor.Open($"{_folder}/{name}", O_PATH | O_NOFOLLOW));
            var isIgnored = _rules.Ignores(name);
            if (!isIgnored)
            {
                writer.Add(file, name, attribute => attribute == "security.capability");
            }

            if (file.IsFolder && (!isIgnored || _rules.MayKeepBelow(name)))
            {
                AddFolder(writer, name + "/");
            }
        }
    }
}
