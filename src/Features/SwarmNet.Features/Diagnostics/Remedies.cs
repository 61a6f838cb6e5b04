using System.Text.RegularExpressions;

namespace SwarmNet.Features.Diagnostics;

/// <summary>
/// What each command that <c>why</c> and <c>doctor</c> suggest can lose. Advice marks its commands with backquotes. It also comes from the
/// core and from nodes of other releases, so the loss is looked up here, by the command. Pure.
/// </summary>
internal static partial class Remedies
{
    // Advice that starts with one of the first two gives data up. The third separates alternatives.
    public const string GoOnWith = "go on with the volume";
    public const string GoBackTo = "go back to the older data";
    public const string Or = "; or ";

    public const string UnknownLoss = "something, perhaps: this version does not know the command";

    private const int MaxCount = 8;

    /// <summary>By the words with which a command begins. The first match counts.</summary>
    private static readonly (string Start, string Loses)[] s_commands =
    [
        ("swarm node rm", "the node's membership and labels, and its tasks start elsewhere without the volumes that are on it"),
        ("swarm leave", "that host's tasks and its membership; its named volumes stay"),
        ("swarm init --force-new-cluster", "the votes of all other managers, which must join again, and changes that only they have"),
        ("swarm volume release", "that copy's data for the swarm: tasks start without it"),
        ("swarm volume failover", "what was written after the standby copy was made; that stays on the lost node"),
        ("swarm volume failback", "what was written after the failover; that stays on its node, unused"),
        ("swarm volume dismiss-loss", "no data, but ends this report and the offer of a failback"),
        ("swarm volume rm", "that copy's data"),
        ("swarm rm", "that container with its log and the files that it has outside volumes"),
        ("swarm system prune", "stopped containers with their files, and unused networks and untagged images"),
        ("swarm image prune", "untagged images that no container uses"),
        ("swarm network prune", "every network that nothing uses now, with its settings"),
        ("swarm network disconnect", "that container's connections over that network, and the ports that it publishes there"),
        ("swarm service update --mount-rm", "the service's access to the files of that mount"),
        ("swarm stack rollback", "no data, but an earlier image may be unable to read what a later one has written"),
        ("swarm service restart", "the wait for a sidecar's tunnel, so traffic may go past the VPN"),
        .. ((string[])
        [
            "swarm why", "swarm doctor", "swarm network doctor", "swarm system df", "swarm service logs", "swarm service runs",
            "swarm service ls", "systemctl restart swarm",
            "swarm volume ls", "swarm volume export", "swarm volume move", "swarm service update", "swarm service rollback",
            "swarm service stop",
            "swarm service scale", "swarm service start", "swarm service run", "swarm service rebalance", "swarm node update",
            "swarm node demote", "swarm network create", "swarm secret update", "swarm config update", "swarm update", "swarm ca --rotate",
            "swarm login", "swarm migrate", "ss -tulpn", "ss -ulpn", "ip -d link show", "ethtool -K", "firewall-cmd --reload", "modprobe",
            "prlimit", "rmdir", "sysctl -w", "timedatectl set-ntp",
            "ufw allow", "ufw deny", "firewall-cmd --permanent", "nft 'insert rule", "iptables -I", "iptables-nft -I", "iptables-legacy -I",
            "ip6tables -I", "ip6tables-nft -I", "ip6tables-legacy -I",
        ]).Select(start => (start, "")),
    ];

    /// <summary>The commands of a piece of advice. Those that lose nothing come first.</summary>
    public static List<Remedy> In(string advice) =>
    [
        .. Quoted().Matches(advice).DistinctBy(match => match.Value).Take(MaxCount)
            .Select(match => (Command: match.Groups[1].Value, Before: advice[..match.Index]))
            .Select(one => new Remedy(one.Command, LossAfter(one.Before) ?? LossOf(one.Command)))
            .OrderBy(remedy => remedy.Loses.Length > 0),
    ];

    public static string LossOf(string command) => !OneCommand().IsMatch(command) ? UnknownLoss
        : Array.Find(s_commands, known => $"{command} ".StartsWith($"{known.Start} ", StringComparison.Ordinal)).Loses ?? UnknownLoss;

    /// <summary>What a move loses that follows this advice; null for nothing. The command alone does not tell.</summary>
    private static string? LossAfter(string advice) =>
        advice.Split(Or)[^1] is var lead && Array.Exists([GoOnWith, GoBackTo], start => lead.StartsWith(start, StringComparison.Ordinal))
            ? "whatever only the missing copy has"
            : null;

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex Quoted();

    // Outside single quotes, nothing that makes a shell run more than the one program.
    [GeneratedRegex(@"\A(?:[^'""\\;&|<>$()]|'[^']*'|\\')*\z")]
    private static partial Regex OneCommand();
}
