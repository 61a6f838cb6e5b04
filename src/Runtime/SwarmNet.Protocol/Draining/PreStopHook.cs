namespace SwarmNet.Protocol.Extensions.Draining;

/// <summary>A command that runs in a task's container before its stop signal: an item of Compose's <c>pre_stop</c>.</summary>
/// <param name="Command">Arguments, the program first.</param>
/// <param name="User">Empty for the container's.</param>
/// <param name="WorkingFolder">Empty for the container's.</param>
/// <param name="Environment">Additions to the container's, <c>NAME=value</c>.</param>
public sealed record PreStopHook(IReadOnlyList<string> Command, string User, string WorkingFolder, IReadOnlyList<string> Environment);
