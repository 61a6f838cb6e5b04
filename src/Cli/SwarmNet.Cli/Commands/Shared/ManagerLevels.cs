using SwarmNet.Cli.Client;

namespace SwarmNet.Cli.Commands;

/// <summary>For requests that an earlier leader would accept without doing all that they mean.</summary>
internal static class ManagerLevels
{
    public static bool AllHave(EngineClient client, uint level) => client.Get("/nodes").Items()
        .TrueForAll(node => !node.At("ManagerStatus").Exists || node.Number("SwarmNet", "FeatureLevel") >= level);
}
