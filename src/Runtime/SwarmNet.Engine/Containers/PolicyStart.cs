namespace SwarmNet.Engine.Containers;

/// <summary>A start by a container's restart policy.</summary>
/// <param name="Delay">The wait before it.</param>
/// <param name="Restarts">The restart count after it. It is 0 at the engine's start, so a reboot uses up no attempt.</param>
internal readonly record struct PolicyStart(TimeSpan Delay, int Restarts);
