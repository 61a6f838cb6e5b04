namespace SwarmNet.EngineApi;

/// <summary>One call of SwarmNet's own API. The daemon maps it to a handler, and the client and the leader send it.</summary>
/// <param name="route">The method and the path. <c>{name}</c> stands for one segment, and <c>{name*}</c> for one or more.</param>
/// <param name="rights">Who may send it, and whether it is audited.</param>
/// <param name="scope">Which manager answers it.</param>
/// <param name="json">Knows the types of its target, its body and its answer.</param>
internal abstract class Call(string route, RouteRights rights, RouteScope scope, WireJson json)
{
    /// <summary>How the paths start, apart from a few that continue one of Docker's.</summary>
    public const string Prefix = "/swarmnet/";

    public string Method { get; } = route[..route.IndexOf(' ', StringComparison.Ordinal)];

    public string Pattern { get; } = route[(route.IndexOf(' ', StringComparison.Ordinal) + 1)..];

    public RouteRights Rights => rights;

    public RouteScope Scope => scope;

    public WireJson Json => json;

    /// <summary>What the swarm's policy must allow for a manager to send it to a node. Null if no manager may.</summary>
    public ReachLevel? Reach { get; init; }

    /// <summary>Only managers send it, so the API's reference leaves it out.</summary>
    public bool IsBetweenNodes { get; init; }

    /// <summary>The status of an answer with a body. One without a body has 204.</summary>
    public int Status { get; init; } = 200;

    /// <summary>The media type of raw bytes or of a stream of events.</summary>
    public string MediaType { get; init; } = "application/json";
}

/// <inheritdoc cref="Call"/>
/// <typeparam name="TTarget">
/// The values of the path and the query, as <see cref="CallTarget"/> describes. A string is the path's only value.
/// </typeparam>
/// <typeparam name="TBody">The request's JSON, <see cref="Stream"/> for raw bytes, or <see cref="None"/>.</typeparam>
/// <typeparam name="TAnswer">The same for the answer, or <see cref="Events{T}"/>.</typeparam>
internal sealed class Call<TTarget, TBody, TAnswer>(string route, RouteRights rights, RouteScope scope, WireJson json)
    : Call(route, rights, scope, json)
    where TTarget : class
    where TBody : class
    where TAnswer : class
{
    /// <summary>The path with its query.</summary>
    public string PathOf(TTarget target) => CallTarget.Write(this, target);
}

/// <summary>Stands for a target, a body or an answer that a call does not have.</summary>
internal sealed class None
{
    private None()
    {
    }

    public static None Value { get; } = new();
}
