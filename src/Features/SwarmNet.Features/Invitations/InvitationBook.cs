using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Ca;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Invitations;

/// <summary>The invitations of a swarm, which its cluster object holds as digests. Refusals are <see cref="ControlException"/>s.</summary>
public static class InvitationBook
{
    /// <summary>Most invitations that are valid at a time.</summary>
    public const int MaxCount = 100;

    /// <summary>Most bytes of one's labels: names and values in UTF-8, and <see cref="LabelOverheadBytes"/> for each.</summary>
    public const int MaxLabelBytes = 2048;

    private const int LabelOverheadBytes = 8;

    /// <summary>
    /// Those that let a node in now, oldest first. One ends with its time, with its last use, and with the swarm's own token for its role: who rotates that
    /// wants nobody to join with what was handed out before, and a new root makes new tokens.
    /// </summary>
    public static List<Invitation> Valid(Cluster cluster, DateTimeOffset now)
    {
        if (cluster.Invitations.Count == 0)
        {
            return [];
        }

        var (worker, manager) = (ParentOf(cluster, NodeRole.Worker), ParentOf(cluster, NodeRole.Manager));
        return [.. cluster.Invitations.Where(one => one.ParentDigest == (one.Role == NodeRole.Manager ? manager : worker)
            && (one.ExpiresAt is null || one.ExpiresAt.ToDateTimeOffset() > now) && (one.Uses == 0 || one.Used < one.Uses))];
    }

    /// <summary>The first 12 hexadecimal digits of the token's SHA-256.</summary>
    public static string IdOf(Invitation invitation) => Convert.ToHexStringLower(invitation.Digest.Span[..6]);

    /// <summary>Stores a new one. Its token, which nobody can tell again, and what is stored of it.</summary>
    /// <param name="control">The writer.</param>
    /// <param name="role">Of its nodes.</param>
    /// <param name="labels">Of its nodes.</param>
    /// <param name="lifetime">More than zero; null for one that does not expire.</param>
    /// <param name="uses">At least 1; null for any number.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public static async Task<(string Token, Invitation Invitation)> AddAsync(
        ControlApi control, NodeRole role, IDictionary<string, string> labels, TimeSpan? lifetime, long? uses, CancellationToken cancellationToken)
    {
        Check(labels, lifetime, uses);
        (string, Invitation) made = default;
        await control.WriteAsync(
            transaction =>
            {
                var cluster = ClusterToChange(transaction);
                if (cluster.Invitations.Count >= MaxCount)
                {
                    throw Refuse.Precondition($"a swarm has at most {MaxCount} invitations: revoke one with 'swarm invitation rm', or let several nodes use one");
                }

                var token = JoinToken.Create(cluster.RootCa.CaCert.Span).ToString();
                var invitation = new Invitation
                {
                    Digest = DigestOf(token),
                    Role = role,
                    ParentDigest = ParentOf(cluster, role),
                    Labels = { labels },
                    CreatedAt = transaction.Now,
                    ExpiresAt = lifetime is { } time ? transaction.Now + time.ToDuration() : null,
                    Uses = (ulong)(uses ?? 0),
                };
                cluster.Invitations.Add(invitation);
                transaction.Update(cluster);
                made = (token, invitation);
                return cluster;
            },
            cancellationToken);
        return made;
    }

    /// <summary>Revokes the one with that id. Nodes that have joined with it stay.</summary>
    public static Task RemoveAsync(ControlApi control, string id, CancellationToken cancellationToken) => control.WriteAsync(
        transaction =>
        {
            var cluster = ClusterToChange(transaction);
            cluster.Invitations.Remove(cluster.Invitations.FirstOrDefault(one => IdOf(one) == id)
                ?? throw Refuse.NotFound($"invitation {id} not found: 'swarm invitation ls' shows those that still hold"));
            transaction.Update(cluster);
            return cluster;
        },
        cancellationToken);

    internal static ByteString DigestOf(string token) => ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    /// <summary>Takes those that have ended out of a clone.</summary>
    internal static void Prune(Cluster cluster, DateTimeOffset now)
    {
        var valid = Valid(cluster, now);
        cluster.Invitations.Clear();
        cluster.Invitations.Add(valid);
    }

    /// <summary>A clone without those that have ended.</summary>
    internal static Cluster ClusterToChange(StoreTransaction transaction)
    {
        var cluster = transaction.View.Cluster?.Clone() ?? throw Refuse.NotFound("cluster not found");
        Prune(cluster, transaction.Now.ToDateTimeOffset());
        return cluster;
    }

    private static ByteString ParentOf(Cluster cluster, NodeRole role) => DigestOf(role == NodeRole.Manager ? cluster.RootCa.JoinTokens.Manager : cluster.RootCa.JoinTokens.Worker);

    private static void Check(IDictionary<string, string> labels, TimeSpan? lifetime, long? uses)
    {
        var bytes = labels.Sum(label => (long)Encoding.UTF8.GetByteCount(label.Key) + Encoding.UTF8.GetByteCount(label.Value) + LabelOverheadBytes);
        var mistake = lifetime <= TimeSpan.Zero ? "an invitation's lifetime must be more than 0: leave it out for one that does not expire"
            : uses < 1 ? "an invitation must have at least 1 use: leave the number out for one that any number of nodes may use"
            : labels.ContainsKey("") ? "a label needs a name, as in zone=a"
            : bytes > MaxLabelBytes ? $"the labels take {bytes} bytes, and an invitation has at most {MaxLabelBytes}: give the node the others when it has joined"
            : null;
        if (mistake is not null)
        {
            throw Refuse.Invalid(mistake);
        }

        LabelRules.Check(LabelTargets.Node, labels);
    }
}
