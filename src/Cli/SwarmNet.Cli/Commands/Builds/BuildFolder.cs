using System.Text;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Compose;
using SwarmNet.EngineApi;
using SwarmNet.Features.Builds;
using SwarmNet.Grammar;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Commands;

/// <summary>A folder as a build context: a tar archive without what <c>.dockerignore</c> excludes.</summary>
internal sealed class BuildFolder
{
    public const string AttachedDockerfile = ContextLayout.Attachments + "/Dockerfile";

    private const string IgnoreFile = ContextLayout.IgnoreFile;

    // For a Dockerfile from outside the folder.
    private const string AddedName = ".dockerfile.swarm";

    private readonly string _folder;
    private readonly string[] _ignored;

    /// <param name="folder">The context.</param>
    /// <param name="dockerfile">A path, <c>-</c> for <paramref name="input"/>, or empty for the default.</param>
    /// <param name="input">Opens the standard input.</param>
    public BuildFolder(string folder, string dockerfile, Func<Stream> input)
    {
        folder = SourceFiles.Followed(folder);
        _folder = Directory.Exists(folder) ? LocalPath.Full(folder)
            : throw new CliException($"unable to prepare context: path \"{folder}\" not found: give a folder, or - for an archive");
        var path = dockerfile.Length > 0 ? LocalPath.Full(dockerfile)
            : ((string[])[$"{_folder}/Dockerfile", $"{_folder}/dockerfile"]).FirstOrDefault(File.Exists, $"{_folder}/Dockerfile");
        if (dockerfile != "-" && !File.Exists(path))
        {
            throw new CliException($"unable to prepare context: there is no Dockerfile at {path}: name one with --file");
        }

        using var source = dockerfile == "-" ? input() : File.OpenRead(SourceFiles.Followed(path));
        using var content = new MemoryStream();
        source.CopyTo(content);
        Content = content.ToArray();

        // The Dockerfile's own ignore file replaces that of the context.
        var hasOwnRules = dockerfile != "-" && StoredPath.IsFile(path + IgnoreFile);
        _ignored = ReadLines(hasOwnRules ? path + IgnoreFile : $"{_folder}/{IgnoreFile}");
        var name = LocalPath.Relative(_folder, path);
        var isAdded = Rules(_ignored).Ignores(name) || hasOwnRules || dockerfile == "-" || name.StartsWith("../", StringComparison.Ordinal)
            || LocalPath.IsAbsolute(name) || SourceFiles.Current.ReadLink(path) is not null;
        Dockerfile = isAdded ? AddedName : name;
    }

    /// <summary>The Dockerfile's path in the archive of <see cref="Write"/>.</summary>
    public string Dockerfile { get; }

    /// <summary>The Dockerfile.</summary>
    public byte[] Content { get; }

    public IReadOnlyList<string> IgnoredPatterns => _ignored;

    /// <summary>The files of an additional context, as they are now.</summary>
    public static ContextFiles ListAdditional(string folder) => Directory.Exists(folder)
        ? new(folder, Rules(ReadLines($"{folder}/{IgnoreFile}")), SourceFiles.Current)
        : throw new CliException($"the additional context {folder} is not a folder");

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

    /// <summary>The files as they are now.</summary>
    public ContextFiles List() => new(_folder, Rules(_ignored), SourceFiles.Current);

    public void WarnOfLineEnds(TextWriter error) => SourceFiles.LineEndWarnings(_folder, () => List().Paths).ForEach(error.WriteLine);

    /// <summary>Writes the archive for an engine that takes <see cref="ContextLayout.Attachments"/>.</summary>
    public void WriteWithAttachments(Stream output, StackBuild build)
    {
        var writer = new ArchiveWriter(output);
        AddFiles(writer, List(), "");
        AddFile(writer, AttachedDockerfile, Content);
        foreach (var (id, content) in build.Secrets)
        {
            AddFile(writer, $"{ContextLayout.Attachments}/{ContextLayout.SecretEntry(id)}", content);
        }

        foreach (var (name, folder) in build.AdditionalContexts.Where(context => !CopyStep.IsRemote(context.Value)))
        {
            var entry = $"{ContextLayout.Attachments}/{ContextLayout.ContextEntry(name)}";
            writer.Add(new ArchiveEntry(ArchiveEntryType.Directory, entry) { Mode = 0b111_101_101 });
            AddFiles(writer, ListAdditional(folder), entry + "/");
        }

        writer.Finish();
    }

    /// <summary>Writes the archive of Docker's classic protocol.</summary>
    public void Write(Stream output)
    {
        var writer = new ArchiveWriter(output);
        AddFiles(writer, List(), "");
        if (Dockerfile == AddedName)
        {
            // The engine leaves both files out of the image if the ignore file names them.
            string[] own = StoredPath.IsFile($"{_folder}/{IgnoreFile}") ? [] : [IgnoreFile];
            AddFile(writer, AddedName, Content);
            AddFile(writer, IgnoreFile, Encoding.UTF8.GetBytes(string.Join('\n', [.. _ignored, .. own, AddedName, ""])));
        }

        writer.Finish();
    }

    private static void AddFile(ArchiveWriter writer, string name, byte[] content) =>
        writer.Add(new(ArchiveEntryType.File, name) { Size = content.Length, Mode = 0b110_100_100 }, new MemoryStream(content));

    private static void AddFiles(ArchiveWriter writer, ContextFiles files, string prefix)
    {
        foreach (var path in files.Paths)
        {
            SourceFiles.Current.Pack(writer, $"{files.Folder}/{path}", prefix + path);
        }
    }

    private static string[] ReadLines(string path) => StoredPath.IsFile(path) ? File.ReadAllLines(SourceFiles.Followed(path)) : [];

    private static IgnoreRules Rules(string[] lines)
    {
        try
        {
            return new(lines);
        }
        catch (ApiException error)
        {
            throw new CliException(error.Message);
        }
    }
}
