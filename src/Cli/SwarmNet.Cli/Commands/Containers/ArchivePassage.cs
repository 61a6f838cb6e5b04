using SwarmNet.Cli.CommandLine;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Commands;

/// <summary>Passes an engine's archive on unchanged, and fails if that reports a file that has shrunk.</summary>
internal sealed class ArchivePassage(Stream source, Stream target) : Engine.Images.ForwardStream
{
    public static void Copy(Stream source, Stream target)
    {
        using var passage = new ArchivePassage(source, target);
        var reader = new ArchiveReader(passage);
        try
        {
            while (reader.Next() is { } entry)
            {
                if (ShrunkFiles.ReportIn(entry) is { } report)
                {
                    throw new CliException(report);
                }
            }
        }
        catch (InvalidDataException)
        {
            // Whoever unpacks it may understand more.
        }

        source.CopyTo(target);
    }

    public override int Read(Span<byte> buffer)
    {
        var count = source.Read(buffer);
        target.Write(buffer[..count]);
        return count;
    }
}
