using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Features;

/// <summary>The commands and flags of something that Docker's swarm does not have: one folder below this one.</summary>
internal abstract class CliFeature
{
    public static IReadOnlyList<CliFeature> All { get; } =
    [
        new Schedules.ScheduleCommands(), new Rebalancing.RebalancingFeature(),
        new Stopping.StoppingCommands(), new Invitations.InvitationsFeature(), new PortScopes.PortScopesFeature(),
        new Volumes.ClusterVolumeCommands(), new Provisioning.ProvisioningFeature(), new Policy.PolicyCommands(),
        new FloatingAddresses.FloatingCommands(),
    ];

    /// <summary>Whether <see cref="Complete"/> keeps the address of a <c>--publish</c>, which is refused otherwise.</summary>
    public virtual bool KeepsHostIp => false;

    /// <summary>Lets each add to what the flags of <c>service create</c> or <c>service update</c> have made.</summary>
    public static ServiceSpec CompleteAll(ServiceSpec spec, FlagSet flags)
    {
        foreach (var feature in All)
        {
            feature.Complete(spec, flags);
        }

        return spec;
    }

    /// <summary>A command and those below it, as all features want them.</summary>
    public static Command AmendAll(Command command, string path = "")
    {
        if (command.Commands.Length > 0)
        {
            // "swarm init" is "init".
            command = command with { Commands = [.. command.Commands.Select(below => AmendAll(below, path is "" or "swarm" ? below.Name : $"{path} {below.Name}"))] };
        }

        return All.Aggregate(command, (amended, feature) => feature.Amend(path, amended));
    }

    /// <summary>A command with more flags, or a group with more commands; any other as it is.</summary>
    /// <param name="path">Without the program's name, such as <c>node update</c>.</param>
    /// <param name="command">The command.</param>
    protected virtual Command Amend(string path, Command command) => command;

    /// <summary>See <see cref="CompleteAll"/>.</summary>
    protected virtual void Complete(ServiceSpec spec, FlagSet flags)
    {
    }
}
