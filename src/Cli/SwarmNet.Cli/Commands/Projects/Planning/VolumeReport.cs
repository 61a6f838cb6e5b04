using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>A volume as its node describes it. One that does not exist is empty, and one whose node is silent counts as written.</summary>
internal sealed class VolumeReport
{
    private readonly VolumeComparison? _answer;

    public VolumeReport(IProjectSwarm swarm, string name)
    {
        Name = name;
        Exists = swarm.Volumes.GetValueOrDefault(name);
        _answer = Exists ? swarm.Compare(name, null) : null;
        State = PlaceState.Parser.ParseFrom(_answer?.State ?? []);
        State.Base = _answer?.Base is { Length: > 0 } merged ? FileManifest.Parser.ParseFrom(merged) : null;
        Known = PlaceStates.Known(State);
    }

    public string Name { get; }

    public bool Exists { get; }

    public PlaceState State { get; }

    /// <inheritdoc cref="PlaceStates.Known"/>
    public Dictionary<string, FileEntry> Known { get; }

    public bool IsSilent => Exists && _answer is null;

    public bool IsEmpty => !Exists || _answer?.IsEmpty == true;

    public bool HasRescuedFiles => _answer?.HasRescuedFiles == true;

    /// <summary>Whether a task has changed anything at or below a path of its content.</summary>
    public bool IsWritten(string path) => IsSilent || (_answer?.Written ?? [])
        .Exists(one => FileManifests.IsWithin(one, path) || FileManifests.IsWithin(path, one));

    public bool HasMerged(FileManifest version) => _answer?.IsInterrupted != true
        && State.Base?.Sequence == version.Sequence && State.Base.Entries.Equals(version.Entries);
}
