using Version = System.Version;

namespace SwarmNet.Features.Builds;

/// <summary>A form in a Dockerfile that has no plain equivalent for buildah.</summary>
/// <param name="Line">Where it is.</param>
/// <param name="Form">Its name in messages.</param>
/// <param name="Since">The first version of buildah that has it; null if none is known to.</param>
/// <param name="Effect">What happens instead, if the build can go on without it.</param>
internal sealed record UnsupportedForm(int Line, string Form, Version? Since = null, string? Effect = null)
{
    public const string UseBuildx = "pass --builder buildx to swarm on a machine that has Docker with buildx";

    public string Warning => $"warning: {this}, so {Effect}. For Docker's result, {UseBuildx}";

    public bool AppliesTo(Version? buildah) => Since is null || buildah is null || buildah < Since;

    public override string ToString() => $"{Form} on line {Line} needs BuildKit" + (Since is null ? "" : $" or buildah {Since}");
}
