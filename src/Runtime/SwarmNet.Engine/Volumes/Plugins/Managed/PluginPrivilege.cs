namespace SwarmNet.Engine.Volumes.Plugins;

/// <summary>Access to the host that a managed plugin asks for.</summary>
/// <param name="Name">The kind of access, such as <c>mount</c>.</param>
/// <param name="Description">What that means.</param>
/// <param name="Value">The paths, capabilities or other values.</param>
public sealed record PluginPrivilege(string Name, string Description, IReadOnlyList<string> Value);
