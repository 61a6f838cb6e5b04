using System.Text;
using Google.Protobuf;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Features;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Volumes;
using SwarmNet.Linux;
using SwarmNet.Portable;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>Writes a <see cref="BackupFormat"/>. A source that is incomplete throws <see cref="InvalidDataException"/>.</summary>
internal sealed class BackupWriter(HashedStream output, StackManifest manifest)
{
    private readonly ArchiveWriter _writer = new(output);

    public void WriteHead()
    {
        var head = FeatureJson.Wire.ToNode(BackupFormat.WithoutData(manifest) with { Format = BackupFormat.Version });
        var files = BackupFormat.DataOf(manifest).ConvertAll(file => (Name: file.Member, Data: file.Entry.Data!));
        var text = Encoding.UTF8.GetBytes(JsonText.Indent(head.ToJsonString()) + "\n");
        if (text.Length > BackupFormat.MaxManifestBytes || files.Sum(file => file.Data.Length) > BackupFormat.MaxDataBytes)
        {
            throw new CliException($"an archive has at most {BackupFormat.MaxDataBytes >> 20} MiB of secrets and configs, and a manifest "
                + $"of {BackupFormat.MaxManifestBytes >> 20} MiB: divide the stack");
        }

        Add(BackupFormat.Manifest, text);
        files.ForEach(file => Add(file.Name, file.Data));
        Add(BackupFormat.HeadChecksum, BackupFormat.ChecksumOf(output));
    }

    /// <summary>Adds a volume's export.</summary>
    public void AddVolume(string folder, Stream export)
    {
        using var source = new HashedStream(export);
        var tree = new TarTree(".", folder, output);
        while (TarMember.Read(source) is { } member)
        {
            tree.Copy(member);
        }

        byte[] expected, block;
        do
        {
            expected = VolumeTrailer.Of(source.Hash);
            block = TarMember.ReadBlock(source);
        }
        while (!block.AsSpan().ContainsAnyExcept((byte)0));
        if (!block.SequenceEqual(expected))
        {
            throw new InvalidDataException("its checksum is wrong");
        }
    }

    /// <summary>Adds the archive of <c>image save</c>.</summary>
    public void AddImage(string folder, Stream saved)
    {
        var (tree, isWhole) = (new TarTree("", folder, output), false);
        while (TarMember.Read(saved) is { } member)
        {
            // A node writes this file after it has verified the layers.
            isWhole |= member.Name == "manifest.json";
            tree.CopyFile(member);
        }

        if (!isWhole)
        {
            throw new InvalidDataException("it is cut off");
        }
    }

    /// <summary>Adds a <see cref="FileSetArchive"/>.</summary>
    public void AddFiles(string folder, FileSet files, Stream archive)
    {
        using var source = new CountedStream(archive);
        var list = FileSetArchive.ReadManifest(source, files.Digest);
        Add(BackupFormat.FileListOf(folder), list.ToByteArray());
        foreach (var file in list.Entries)
        {
            var type = file.Kind switch
            {
                Kind.Folder => ArchiveEntryType.Directory,
                Kind.Link => ArchiveEntryType.SymbolicLink,
                _ => ArchiveEntryType.File,
            };
            var seconds = file.Kind == Kind.File ? Math.Clamp(FileSetArchive.ReadNumber(source), 0, uint.MaxValue) : 0;
            var entry = new ArchiveEntry(type, FileManifests.Join(folder, file.Path))
            {
                Size = file.SizeBytes,
                LinkName = file.LinkTarget,
                Mode = (ushort)file.Mode,
                Uid = file.Uid,
                Gid = file.Gid,
                Modified = DateTimeOffset.FromUnixTimeSeconds(seconds),
            };
            _writer.Add(entry, source);
        }

        if (source.Count != files.SizeBytes)
        {
            throw new InvalidDataException("it is cut off");
        }
    }

    /// <summary>Without this, no restore accepts the archive.</summary>
    public void Finish()
    {
        Add(BackupFormat.Checksum, BackupFormat.ChecksumOf(output));
        _writer.Finish();
        output.Flush();
    }

    private void Add(string name, byte[] content)
    {
        var entry = new ArchiveEntry(ArchiveEntryType.File, name) { Size = content.Length, Mode = (ushort)PrivateFiles.Mode };
        _writer.Add(entry with { Modified = manifest.CreatedAt }, new MemoryStream(content));
    }
}
