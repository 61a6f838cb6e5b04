using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary><c>swarm up</c> and <c>swarm down</c>: a stack's deployment and removal with the meaning of Docker Compose.</summary>
internal static class ProjectCommands
{
    public static Command Up => new()
    {
        Use = "up [OPTIONS]",
        Short = "Run a Compose project on the swarm, with its files and data",
        Long = "Run a Compose project on the swarm, with its files and data\n\n"
            + "Finds the project as Docker Compose does, builds it, and waits until it runs.\n"
            + "With --dry-run, the exit code is 0 without changes, 2 with, and 1 when something would be refused.",
        Example = "{0} up\n{0} --context production up --existing-data upload",
        Flags = UpFlags,
        Run = RunUp,
    };

    public static Command Down => new()
    {
        Use = "down [OPTIONS]",
        Short = "Remove a Compose project from the swarm, and keep its data",
        Flags = flags =>
        {
            ProjectFlags(flags);
            flags.Bool("detach", "d", "Do not wait until the tasks have stopped");
        },
        Run = RunDown,
    };

    public static void AddOldDataFlag(FlagSet flags) => flags.AddText(
        ProjectChoices.OldDataFlag, "What becomes of the data of a project's service that gets another volume (\"take\", \"leave\")",
        check: Flags.StackFlags.OneOf(ProjectChoices.Take, ProjectChoices.Leave));

    private static void ProjectFlags(FlagSet flags)
    {
        flags.AddList("env-file", "Read variables from this file instead of .env");
        flags.AddStrings("file,f", "Compose file, or \"-\" to read from stdin (default: found as Compose does)");
        flags.AddText("project-name,p", "Name of the project and its stack (default: as in Compose)");
    }

    private static void UpFlags(FlagSet flags)
    {
        ProjectFlags(flags);
        Flags.StackFlags.Rollout(flags);
        Builders.AddFlag(flags);
        flags.Bool("build", "", "Build the images of services that have \"build\" (default true)", @default: true);
        flags.Bool("dry-run", "", "Show what would change, and change nothing but built images");
        flags.AddText(
            ExistingData.Flag, "What the first deployment does with data that the project has here (\"upload\", \"empty\")",
            check: Flags.StackFlags.OneOf(ExistingData.Upload, ExistingData.Empty));
        AddOldDataFlag(flags);
        flags.AddList(ProjectChoices.RemoveFlag, "Remove the deployed files at or below this path that the checkout lacks, except data");
        flags.AddList(ProjectChoices.SendFlag, "Treat this path as the project's files from now on, and not as data");
        flags.Bool(ProjectChoices.PermissionsFlag, "", "Give the deployed files the owners and modes that they have in this checkout");
        flags.AddStrings("profile", "Include the services of this profile");
        flags.Bool("pull", "", "Take what the images' tags, and those of base images, stand for now");
        flags.Bool("remove-orphans", "", "Remove the services that the files no longer have");
        flags.Bool("reset-scale", "", "Set services that were scaled or stopped by hand back to the files' replicas");
        flags.Bool("strict", "", "Treat warnings about the files as errors");
    }

    private static int RunUp(Invocation invocation)
    {
        var (context, flags) = (invocation.Context, invocation.Flags);
        var project = new LocalProject(invocation, flags.IsSet("build"));
        var stack = StackFiles.Checked(invocation, project.Files.ToStack());
        if (!ManagerLevels.AllHave(context.Client, FeatureLevel.ComposeProjects))
        {
            throw new CliException("swarm up needs a newer SwarmNet on every manager: upgrade them, or use swarm stack deploy");
        }

        var turn = flags.IsSet("dry-run") ? null : StackTurn.Take(invocation, stack.Name);
        var (source, choices) = (project.Identify(stack), project.ChoicesFor(stack));
        if (stack.Builds.Count > 0)
        {
            new ProjectDraft(invocation, StackRequest.Copy(stack), choices, _ => { }) { IsBeforeBuild = true }
                .Complete(source, project.Model);
        }

        var resolve = flags.IsSet("pull") ? "always" : StackRequest.AsCompose;
        var plan = new StackRequest(invocation, resolve, flags.IsSet("remove-orphans"), flags.IsSet("reset-scale"))
        {
            PruneFlag = "--remove-orphans",
            Built = flags.IsSet("build") ? StackBuilds.Run(invocation, stack, ignoresUmask: !choices.SendsPermissions) : [],
            Complete = (specs, note) => new ProjectDraft(invocation, specs, choices, note).Complete(source, project.Model),
        }.Plan(stack);
        if (turn is null)
        {
            return PlanText.Report(context, plan.Answer, format: "");
        }

        StackDeployment.Run(invocation, plan, turn, StackDeployment.TimeoutOf(flags));
        if (!flags.IsSet("detach"))
        {
            ProjectAddresses.Write(context, stack.Name);
            new ProjectHosts(context, stack.Name).Write(plan.Delivery!.Configuration);
        }

        return 0;
    }

    private static int RunDown(Invocation invocation)
    {
        var name = invocation.Flags.Text("project-name").OrNull() ?? new LocalProject(invocation, builds: false).Files.Name!;
        new StackRemoval(invocation.Context, StackLabel.Checked(name)).RemoveAll(waits: !invocation.Flags.IsSet("detach"));
        return 0;
    }
}
