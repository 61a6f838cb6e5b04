namespace SwarmNet.Cli.Objects;

/// <summary>What commands read of an engine's plugin.</summary>
internal sealed record EnginePlugin(string Id, string Name, bool Enabled, string PluginReference, EnginePlugin.Manifest Config)
{
    internal sealed record Manifest(string Description);
}
