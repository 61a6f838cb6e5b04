using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Projects.Verbs;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary><c>swarm project</c>, <c>swarm up</c> and <c>swarm down</c>: a stack with the meaning of Docker Compose.</summary>
internal static class ProjectCommands
{
    public static Command Up => new()
    {
        Use = "up [OPTIONS] [SERVICE...]",
        Short = "Run a Compose project on the swarm, with its files and data",
        Long = "Run a Compose project on the swarm, with its files and data\n\n"
            + "Finds the project as Docker Compose does, builds it, and waits until it runs.\n"
            + "With --dry-run, the exit code is 0 without changes, 2 with, and 1 when something would be refused.",
        Example = "{0} up\n{0} --context production up --existing-data upload",
        Flags = UpFlags.OfSwarm,
        Complete = ProjectVerb.ServicesHere,
        Run = invocation => ProjectUp.Run(invocation, isCompose: false),
    };

    public static Command Down => ProjectDown.OfSwarm;

    public static Command Group => new()
    {
        Use = "project",
        Short = "Manage a Compose project with the commands of Docker Compose",
        Example = "{0} project up -d web\n{0} project -f compose.prod.yaml logs -f",
        Flags = ProjectVerb.GroupFlags,
        UsageExitCode = 1,
        Alternative = AlternativeTo,
        Commands =
        [
            ProjectVerb.Make(
                "up [OPTIONS] [SERVICE...]", "Create, update and start services", UpFlags.OfProject,
                call => ProjectUp.Run(call, isCompose: true)),
            ProjectDown.OfProject, ProjectRun.Command, ProjectExec.Exec, ProjectBuild.Command, ProjectLists.Ps, ProjectLogs.Command,
            ProjectPull.Command, ProjectStop.Command, ProjectStart.Start, ProjectStart.Restart, ProjectExec.Copy, ProjectConfig.Command,
            ProjectLists.Ls, ProjectRemove.Command, ProjectVersion.Command,
        ],
    };

    public static void AddOldDataFlag(FlagSet flags) => flags.AddText(
        ProjectChoices.OldDataFlag, "What becomes of the data of a project's service that gets another volume (\"take\", \"leave\")",
        check: Flags.StackFlags.OneOf(ProjectChoices.Take, ProjectChoices.Leave));

    /// <summary>Points to <c>swarm project</c> after a top-level command has failed on the name of a service of the project here.</summary>
    public static string? HintFor(CliContext context, IReadOnlyList<string> words, string error)
    {
        if (words is ["compose", ..])
        {
            return "To run Compose's commands on the swarm, use `swarm project`.";
        }

        if (words is not [("ps" or "logs" or "exec" or "run") and var verb, ..])
        {
            return null;
        }

        var isUsageError = error.Contains("\nUsage:", StringComparison.Ordinal);
        var name = words.Skip(1).Intersect(ProjectVerb.ServicesHere(context))
            .FirstOrDefault(word => isUsageError || error.Contains(word, StringComparison.Ordinal));
        return name is null ? null : $"{name} is a service of the project here: use `swarm project {verb} {name}`.";
    }

    private static string? AlternativeTo(string verb) => verb switch
    {
        "attach" or "export" or "top" => $"use swarm {(verb == "top" ? "container top" : verb)} with an ID from swarm project ps -q",
        "bridge" or "publish" or "alpha" => $"use docker compose {verb}, which needs no swarm",
        "commit" => "use swarm commit on the task's node",
        "convert" => "use swarm project config",
        "create" => "use swarm project up --no-start",
        "events" => "use swarm events",
        "images" => "use swarm project config --images",
        "kill" => "use swarm project stop -t 0, or swarm kill --signal with an ID from swarm project ps -q",
        "pause" => "use swarm project stop",
        "port" => "use swarm project ps --format '{{.Ports}}' SERVICE",
        "push" => "use swarm project build --push",
        "scale" => "use swarm project up -d --scale SERVICE=NUMBER",
        "stats" => "use swarm service stats PROJECT_SERVICE",
        "unpause" => "use swarm project start",
        "volumes" => "use swarm volume ls --cluster",
        "wait" => "use swarm project up --exit-code-from SERVICE",
        "watch" => "run swarm up after each change",
        _ => null,
    };
}
