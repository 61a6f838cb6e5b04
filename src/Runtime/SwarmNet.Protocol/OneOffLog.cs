namespace SwarmNet.Protocol;

/// <summary>Marks a task whose log is a command's only output. Such a log must be whole, or fail its reader.</summary>
internal static class OneOffLog
{
    /// <summary>A container label. Compose gives it to its one-off containers too, and a Docker Engine ignores it.</summary>
    public const string Label = "com.docker.compose.oneoff";
}
