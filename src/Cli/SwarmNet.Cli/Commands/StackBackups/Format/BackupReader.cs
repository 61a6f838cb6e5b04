using System.Text;
using System.Text.Json;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Features;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Volumes;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>
/// Reads a <see cref="BackupFormat"/> once. Nothing but its head may be put to use before <see cref="ReadParts"/> has returned. Damage
/// throws <see cref="InvalidDataException"/>.
/// </summary>
internal sealed class BackupReader
{
    private readonly HashedStream _input;
    private TarMember? _next;
    private byte[] _checksumBeforeNext = [];

    public BackupReader(HashedStream input)
    {
        _input = input;
        Manifest = ReadManifest();
        var room = BackupFormat.MaxDataBytes;
        foreach (var (member, entry) in BackupFormat.DataOf(Manifest))
        {
            entry.Data = Take(member, room);
            room -= entry.Data.Length;
        }

        Verify(BackupFormat.HeadChecksum);
    }

    /// <summary>Gets a part's entry in the manifest, and may copy the part in the form that the daemon takes.</summary>
    public delegate void Receiver<in T>(T part, Action<Stream> copy);

    /// <summary>With the data of the secrets and configs.</summary>
    public StackManifest Manifest { get; }

    /// <summary>Reads the rest, and returns if the archive is whole.</summary>
    public void ReadParts(Receiver<VolumePart>? volumes = null, Receiver<ImagePart>? images = null, Receiver<FilesPart>? files = null)
    {
        Offer(Manifest.Volumes, CopyVolume, volumes);
        Offer(Manifest.Images, CopyImage, images);
        Offer(Manifest.Files, CopyFiles, files);
        Verify(BackupFormat.Checksum);

        // Tapes and dd pad an archive with zeros.
        var rest = TarMember.ReadBlock(_input);
        do
        {
            if (_next is not null || rest.AsSpan().ContainsAnyExcept((byte)0))
            {
                throw new InvalidDataException("something follows its end");
            }
        }
        while (_input.Read(rest) > 0);
    }

    private StackManifest ReadManifest()
    {
        Advance();
        if (_next?.Name != BackupFormat.Manifest)
        {
            throw new InvalidDataException($"it does not begin with {BackupFormat.Manifest}");
        }

        try
        {
            var manifest = Json.Parse(Encoding.UTF8.GetString(_next.ReadContent(BackupFormat.MaxManifestBytes)));
            var version = manifest.Number("Format");
            if (version > BackupFormat.Version)
            {
                throw new CliException(
                    $"the archive has format {version}, and this release reads format {BackupFormat.Version}: upgrade it");
            }

            Advance();
            return version > 0 ? FeatureJson.Wire.Read<StackManifest>(Encoding.UTF8.GetBytes(manifest.Raw())) : throw new JsonException();
        }
        catch (JsonException)
        {
            throw new InvalidDataException("its manifest is unreadable");
        }
    }

    private void Offer<T>(List<T> parts, Action<string, Stream> copy, Receiver<T>? receiver)
        where T : ArchivePart
    {
        foreach (var part in parts)
        {
            var (folder, isBegun, isCopied) = (Plain(part.Folder), false, false);
            receiver?.Invoke(part, Copy);
            if (!isCopied)
            {
                Copy(Stream.Null);
            }

            // An HTTP client may repeat a request, and the rest of a part must not pass for all of it.
            void Copy(Stream target)
            {
                isBegun = !isBegun ? true : throw new CliException($"the connection broke while {folder} was sent: try again");
                copy(folder, target);
                isCopied = true;
            }
        }
    }

    private void CopyVolume(string folder, Stream target)
    {
        using var export = new HashedStream(target);
        CopyAll(folder, new TarTree(folder, ".", export).Copy);
        new ArchiveWriter(export).Finish();
        export.Write(VolumeTrailer.Of(export.Hash));
        export.Flush();
    }

    private void CopyImage(string folder, Stream target)
    {
        CopyAll(folder, new TarTree(folder, "", target).CopyFile);
        new ArchiveWriter(target).Finish();
    }

    private void CopyFiles(string folder, Stream target)
    {
        var list = Take(BackupFormat.FileListOf(folder), FileManifests.MaxManifestBytes);
        FileSetArchive.WriteNumber(target, list.Length);
        target.Write(list);
        foreach (var file in FileManifests.Parse(list).Entries)
        {
            var member = Expect(FileManifests.Join(folder, file.Path));
            if (member.Type == ArchiveEntryType.File)
            {
                FileSetArchive.WriteNumber(target, member.ModifiedSeconds);
            }

            member.CopyContent(target);
            Advance();
        }
    }

    private void CopyAll(string folder, Action<TarMember> copy)
    {
        do
        {
            copy(_next ?? throw new InvalidDataException($"it lacks {folder}"));
            Advance();
        }
        while (_next is not null && FileManifests.IsWithin(_next.Name, folder));
    }

    private void Verify(string name)
    {
        var expected = _checksumBeforeNext;
        if (!Take(name, expected.Length).SequenceEqual(expected))
        {
            throw new InvalidDataException("its checksum is wrong");
        }
    }

    private byte[] Take(string name, int maxBytes)
    {
        var content = Expect(name).ReadContent(maxBytes);
        Advance();
        return content;
    }

    private TarMember Expect(string name) =>
        _next?.Name == name ? _next : throw new InvalidDataException($"it has {_next?.Name ?? "its end"} where {name} belongs");

    private void Advance()
    {
        _checksumBeforeNext = BackupFormat.ChecksumOf(_input);
        _next = TarMember.Read(_input);
        if (_next is not null)
        {
            Plain(_next.Name);
        }
    }

    private static string Plain(string path) =>
        TarTree.IsPlain(path) ? path : throw new InvalidDataException($"the path {path} leads outside its folder");
}
