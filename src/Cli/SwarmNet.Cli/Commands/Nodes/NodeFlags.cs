using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Flags;

/// <summary>Flags of the node commands: names, defaults and help texts of Docker's CLI.</summary>
internal static class NodeFlags
{
    public static void Rm(FlagSet flags) => flags.Bool("force", "f", "Force remove a node from the swarm");

    public static void Update(FlagSet flags)
    {
        flags.AddText("availability", "Availability of the node (\"active\", \"pause\", \"drain\")");
        flags.Bool("detach", "d", "Do not wait for a drain to end");
        flags.AddList("label-add", "Add or update a node label (\"key=value\")");
        flags.AddList("label-rm", "Remove a node label if exists");
        flags.AddText("role", "Role of the node (\"worker\", \"manager\")");
    }
}
