using SwarmNet.Grammar.Labels;

namespace SwarmNet.Protocol;

/// <summary>The container label that carries a <see cref="PullPolicy"/>, for which Docker's API has no field.</summary>
public static class PullPolicyLabel
{
    /// <summary>Its name; the values are <c>always</c>, <c>missing</c> and <c>never</c>.</summary>
    public const string Name = "swarmnet.pull-policy";

    /// <summary>Why an image that is missing stays so under <see cref="PullPolicy.Never"/>.</summary>
    public const string NotPulled = $"this node does not have it, and {Name}=never forbids pulling it";

    /// <summary>The policy of a container.</summary>
    /// <exception cref="FormatException">The label has another value.</exception>
    public static PullPolicy Of(ContainerSpec container) => KnownLabels.PullPolicy.Read(container.Labels) switch
    {
        "always" => PullPolicy.Always,
        "missing" => PullPolicy.Missing,
        "never" => PullPolicy.Never,
        _ => PullPolicy.Default,
    };
}
