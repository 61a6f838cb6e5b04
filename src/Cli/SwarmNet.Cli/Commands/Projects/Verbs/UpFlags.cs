using System.Globalization;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>The flags of <c>swarm up</c> and <c>swarm project up</c>.</summary>
internal static class UpFlags
{
    private static readonly string[] s_attaching =
        ["abort-on-container-exit", "abort-on-container-failure", "attach", "attach-dependencies", "exit-code-from"];

    public static void OfSwarm(FlagSet flags)
    {
        Common(flags);
        ProjectVerb.FileFlags(flags);
        StackFlags.Rollout(flags);
        flags.Bool("build", "", "Build the images of services that have \"build\" (default true)", @default: true);
        flags.Bool("dry-run", "", "Show what would change, and change nothing but built images");
        flags.Bool("pull", "", "Take what the images' tags, and those of base images, stand for now");
        flags.Bool("reset-scale", "", "Set services that were scaled or stopped by hand back to the files' replicas");
    }

    public static void OfProject(FlagSet flags)
    {
        Common(flags);
        Images(flags);
        Stacks.MixedVolumeChoice.AddFlag(flags);
        ProjectStop.AddTimeoutFlag(flags);
        flags.Bool("detach", "d", "Return once the tasks have started, instead of following their logs");
        flags.Bool("overtake", "", "Do not wait for an earlier deployment, even if that stops its running migration");
    }

    /// <summary>Those of <c>project up</c> and <c>project run</c> that <c>swarm up</c> has with other defaults.</summary>
    public static void Images(FlagSet flags)
    {
        flags.Bool("build", "", "Also build the images that exist, if their source has changed");
        flags.AddText(
            "pull", "When to look the images' tags up (\"always\", \"missing\", \"never\")",
            check: StackFlags.OneOf("always", "missing", "never", "policy"));
        flags.Bool("with-registry-auth", "", "Send your registry login to the nodes (default true)", @default: true);
    }

    /// <summary>Those that <c>project run</c> has too.</summary>
    public static void Deploying(FlagSet flags)
    {
        Builders.AddFlag(flags);
        flags.AddText(
            ExistingData.Flag, "What the first deployment does with data that the project has here (\"upload\", \"empty\")",
            check: StackFlags.OneOf(ExistingData.Upload, ExistingData.Empty));
        flags.AddList(ProjectChoices.SendFlag, "Treat this path as the project's files from now on, and not as data");
        flags.Bool("no-deps", "", "Leave out the services that the named ones depend on");
        flags.Bool("quiet-build", "", "Suppress the output of builds");
        flags.Bool("quiet-pull", "", "Show no progress of pulls, which nodes never do");
        flags.Bool("remove-orphans", "", "Remove the services that the files no longer have");
    }

    public static bool AsksForLogs(FlagSet flags) => Array.Exists(s_attaching, flags.IsGiven) || flags.ChangedAny("no-attach");

    public static void Check(FlagSet flags)
    {
        Exclude(["build"], ["no-build"]);
        Exclude(["no-recreate"], ["force-recreate", "always-recreate-deps", "renew-anon-volumes"]);
        Exclude(["abort-on-container-exit"], ["abort-on-container-failure"]);
        Exclude(["attach"], ["attach-dependencies"]);
        Exclude(["detach", "wait", "no-start"], s_attaching);

        void Exclude(string[] some, string[] others)
        {
            if (Array.Find(some, flags.IsGiven) is { } one && Array.Find(others, flags.IsGiven) is { } other)
            {
                throw new CliException($"--{one} and --{other} are incompatible: leave one out");
            }
        }
    }

    public static (string Key, ulong Replicas) ParseScale(string text) =>
        text.Split('=') is [var key, var count] && uint.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var replicas)
            ? (key, replicas)
            : throw new FormatException("expected SERVICE=NUMBER");

    private static void Common(FlagSet flags)
    {
        Plans.PlanValues.AddFlag(flags);
        Deploying(flags);
        ProjectStart.AddWaitFlags(flags);
        ProjectCommands.AddOldDataFlag(flags);
        LogPrinter.AddFlags(flags, timestampsShorthand: "");
        flags.AddList(ProjectChoices.RemoveFlag, "Remove the deployed files at or below this path that the checkout lacks, except data");
        flags.Bool(ProjectChoices.PermissionsFlag, "", "Give the deployed files the owners and modes that they have in this checkout");
        flags.Bool("abort-on-container-exit", "", "Follow the logs, and stop the services when a task exits");
        flags.Bool("abort-on-container-failure", "", "Follow the logs, and stop the services when a task fails");
        flags.Bool("always-recreate-deps", "", "Replace the tasks of the services that the named ones depend on");
        flags.AddList("attach", "Follow only the log of this service");
        flags.Bool("attach-dependencies", "", "Also follow the logs of the services that the named ones depend on");
        flags.AddText("exit-code-from", "As --abort-on-container-exit, with the exit code of this service");
        flags.Bool("force-recreate", "", "Replace the tasks even if nothing has changed");
        flags.AddList("no-attach", "Do not follow the log of this service");
        flags.Bool("no-build", "", "Build no image");
        flags.Bool("no-recreate", "", "Only start the services that exist, without updating them");
        flags.Bool("no-start", "", "Create the services stopped");
        flags.Bool("renew-anon-volumes", "V", "Set the anonymous volumes aside, and start with new ones");
        flags.AddList("scale", "Set a service's replicas, as SERVICE=NUMBER", text => ParseScale(text));
        flags.Bool("strict", "", "Treat warnings about the files as errors");
        flags.Refuse("menu", "use swarm top");
        flags.Refuse("watch,w", "run up again after a change");
        flags.Tolerate("yes,y", "up never prompts, and its error names the flag that answers each question");
    }
}
