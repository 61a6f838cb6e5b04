using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Extensions;

/// <summary>The commands and flags of something that Docker's swarm does not have: one folder below this one, which enters itself as its part in the manager does.</summary>
internal abstract partial class CliExtension
{
    public static IReadOnlyList<CliExtension> All { get; } = Collect();

    /// <summary>Whether <see cref="Complete"/> keeps the address of a <c>--publish</c>, which is refused otherwise.</summary>
    public virtual bool KeepsHostIp => false;

    /// <summary>Lets each add to what the flags of <c>service create</c> or <c>service update</c> have made.</summary>
    public static ServiceSpec CompleteAll(ServiceSpec spec, FlagSet flags)
    {
        foreach (var extension in All)
        {
            extension.Complete(spec, flags);
        }

        return spec;
    }

    /// <summary>A command and those below it, as all extensions want them.</summary>
    public static Command AmendAll(Command command, string path = "")
    {
        if (command.Commands.Length > 0)
        {
            // "swarm init" is "init".
            command = command with { Commands = [.. command.Commands.Select(below => AmendAll(below, path is "" or "swarm" ? below.Name : $"{path} {below.Name}"))] };
        }

        return All.Aggregate(command, (amended, extension) => extension.Amend(path, amended));
    }

    /// <summary>Carries what was set by hand from the running service over to the one of a stack's files. Not called with <c>--reset-scale</c>.</summary>
    public virtual void KeepInDeploy(Invocation invocation, ServiceSpec wanted, ServiceSpec running)
    {
    }

    /// <summary>A command with more flags, or a group with more commands; any other as it is.</summary>
    /// <param name="path">Without the program's name, such as <c>node update</c>.</param>
    /// <param name="command">The command.</param>
    protected virtual Command Amend(string path, Command command) => command;

    /// <summary>See <see cref="CompleteAll"/>.</summary>
    protected virtual void Complete(ServiceSpec spec, FlagSet flags)
    {
    }

    private static List<CliExtension> Collect()
    {
        List<CliExtension> all = [];
        AddDraining(all);
        AddSchedules(all);
        AddRebalancing(all);
        AddStopping(all);
        AddInvitations(all);
        AddPortScopes(all);
        return all;
    }

    static partial void AddDraining(List<CliExtension> all);

    static partial void AddSchedules(List<CliExtension> all);

    static partial void AddRebalancing(List<CliExtension> all);

    static partial void AddStopping(List<CliExtension> all);

    static partial void AddInvitations(List<CliExtension> all);

    static partial void AddPortScopes(List<CliExtension> all);
}
