using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Objects;

/// <summary>An object that is passed on or compared as a whole, so that it must keep the members that its type lacks.</summary>
internal interface IKeepsAnswer
{
    /// <summary>The JSON that it was read from.</summary>
    Json Answer { get; set; }
}
