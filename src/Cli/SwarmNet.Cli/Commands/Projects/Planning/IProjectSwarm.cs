using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>What the plan of a project asks the swarm. None of it changes anything.</summary>
internal interface IProjectSwarm
{
    string Stack { get; }

    /// <summary>The number of the latest deployment; 0 if there is none.</summary>
    long Basis { get; }

    /// <summary>The project as it was last deployed; empty if it never was.</summary>
    ProjectRecord Record { get; }

    /// <summary>The names of the stack's services that exist now.</summary>
    IReadOnlySet<string> Running { get; }

    /// <summary>The project's volumes that the swarm has on record, each with whether it exists. A released one does not.</summary>
    IReadOnlyDictionary<string, bool> Volumes { get; }

    /// <summary>The answer of the volume's node; null if the node cannot be asked.</summary>
    VolumeComparison? Compare(string volume, FileManifest? manifest);

    /// <summary>Null if no node has the files, or the manager cannot say.</summary>
    FileManifest? ManifestOf(FileSet files);

    /// <summary>Whether a node that is up has the files.</summary>
    bool Has(FileSet files);
}
