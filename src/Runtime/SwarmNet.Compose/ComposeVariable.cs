namespace SwarmNet.Compose;

/// <summary>A variable that a project's files use.</summary>
/// <param name="Name">Its name.</param>
/// <param name="DefaultValue">What <c>${NAME:-value}</c> gives without it; empty if there is none.</param>
/// <param name="PresenceValue">What <c>${NAME:+value}</c> gives with it; empty if there is none.</param>
/// <param name="IsRequired">Whether it is written as <c>${NAME:?}</c>.</param>
public sealed record ComposeVariable(string Name, string DefaultValue, string PresenceValue, bool IsRequired);
