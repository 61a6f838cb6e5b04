using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;

namespace SwarmNet.Features.Builds;

/// <summary>A request as the node that builds has it.</summary>
internal sealed record NodeBuildRequest : BuildRequest
{
    /// <summary>By registry domain.</summary>
    public IReadOnlyDictionary<string, RegistryCredentials> Credentials { get; init; } = new Dictionary<string, RegistryCredentials>();

    public override bool IsSignal(string text) => ImageStore.IsSignal(text);
}
