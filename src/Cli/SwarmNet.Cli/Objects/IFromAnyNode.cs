namespace SwarmNet.Cli.Objects;

/// <summary>
/// An object that a manager passes on from any node. A value of the wrong type in it reads as absent, because one node's nonsense must
/// not cost a list of all.
/// </summary>
internal interface IFromAnyNode;
