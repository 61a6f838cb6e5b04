using System.Text.RegularExpressions;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Access;

/// <summary>The grants of a swarm, which its cluster object holds. Refusals are <see cref="ControlException"/>s.</summary>
public static partial class Grants
{
    /// <summary>Most grants of a swarm, expired ones included.</summary>
    public const int MaxCount = 256;

    /// <summary>Most stacks of one grant; and most networks, secrets, and ranges of ports.</summary>
    public const int MaxScopes = 16;

    /// <summary>Stores a grant, with the time of its creation.</summary>
    public static Task AddAsync(ControlApi control, Grant grant, CancellationToken cancellationToken)
    {
        Check(grant);
        return control.WriteAsync(
            transaction =>
            {
                var cluster = ClusterToChange(transaction);
                if (cluster.Grants.FirstOrDefault(other => other.Name == grant.Name || other.Digest == grant.Digest) is { } taken)
                {
                    throw Refuse.Exists($"grant {taken.Name} has this {(taken.Name == grant.Name ? "name" : "certificate")} already: take another, or 'swarm access rm {taken.Name}'");
                }

                if (cluster.Grants.Count >= MaxCount)
                {
                    throw Refuse.Precondition($"a swarm has at most {MaxCount} grants, expired ones included: remove one with 'swarm access rm'");
                }

                cluster.Grants.Add(new Grant(grant) { CreatedAt = transaction.Now });
                transaction.Update(cluster);
                return cluster;
            },
            cancellationToken);
    }

    /// <summary>Revokes the grant of that name.</summary>
    public static Task RemoveAsync(ControlApi control, string name, CancellationToken cancellationToken) => control.WriteAsync(
        transaction =>
        {
            var cluster = ClusterToChange(transaction);
            cluster.Grants.Remove(cluster.Grants.FirstOrDefault(grant => grant.Name == name) ?? throw Refuse.NotFound($"grant {name} not found"));
            transaction.Update(cluster);
            return cluster;
        },
        cancellationToken);

    private static Cluster ClusterToChange(StoreTransaction transaction) => transaction.View.Cluster?.Clone() ?? throw Refuse.NotFound("cluster not found");

    private static void Check(Grant grant)
    {
        if (grant.Stacks.Concat(grant.Networks).Concat(grant.Secrets).Prepend(grant.Name)
            .FirstOrDefault(name => !Name().IsMatch(name)) is { } wrong)
        {
            throw Refuse.Invalid($"\"{wrong}\" is no name: that is a letter or digit, and up to 62 more of [a-zA-Z0-9_.@-]");
        }

        var most = new[] { grant.Stacks.Count, grant.Networks.Count, grant.Secrets.Count, grant.Ports.Count }.Max();
        var mistake = grant switch
        {
            { Role: AccessRole.Deploy, Stacks.Count: 0 } => "the role deploy needs the stacks that it is for: give --stack",
            { Role: not AccessRole.Deploy } when most > 0 =>
                "only the role deploy has stacks, networks, secrets and ports: the others hold for the whole swarm",
            _ when most > MaxScopes =>
                $"a grant has at most {MaxScopes} stacks, networks, secrets and ranges of ports each: make several grants",
            _ when grant.Stacks.FirstOrDefault(stack => stack.Contains('_', StringComparison.Ordinal)) is { } stack =>
                $"the volumes of a stack {stack} could not be told from those of a stack {stack.Split('_')[0]}: name it without an underscore",
            _ => null,
        };
        if (mistake is not null)
        {
            throw Refuse.Invalid(mistake);
        }
    }

    [GeneratedRegex(@"\A[a-zA-Z0-9][a-zA-Z0-9_.@-]{0,62}\z")]
    private static partial Regex Name();
}
