using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.FileSets;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>The version of a path that a plan deploys, and where its content comes from.</summary>
/// <param name="Record">What the deployment records.</param>
/// <param name="Manifest">Null if the swarm has the version already, and it could not be sent again.</param>
internal sealed record PathVersion(DeployedPath Record, FileManifest? Manifest)
{
    /// <summary>Where the path is on this machine.</summary>
    public string Root { get; init; } = "";

    /// <summary>The files whose content the manager takes from <see cref="Basis"/>.</summary>
    public HashSet<string> Borrowed { get; init; } = [];

    public FileSet? Basis { get; init; }

    public static PathVersion Of(string path, bool isWritable, FileManifest manifest, Func<string, Tracking> tracking) => new(
        new DeployedPath
        {
            Path = path,
            IsWritable = isWritable,
            Digest = FileManifests.DigestOf(manifest),
            SizeBytes = FileSetArchive.SizeOf(manifest),
            Tracked = DeployedFiles.BitsOf(manifest, one => tracking(one) == Tracking.Tracked),
            Untracked = DeployedFiles.BitsOf(manifest, one => tracking(one) == Tracking.Untracked),
        },
        manifest);

    /// <summary>Writes the archive for the manager.</summary>
    public void Write(Stream target)
    {
        try
        {
            FileSetArchive.Write(Manifest!, Root, target, Borrowed);
        }
        catch (InvalidDataException)
        {
            throw new CliException($"{Record.Path} changed while it was sent, so no service was changed: try again");
        }
    }
}
