using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Flags;

/// <summary>Flags of the volume commands: names, defaults and help texts of Docker's CLI.</summary>
internal static class VolumeFlags
{
    public static void Inspect(FlagSet flags) => flags.AddText("format,f", FlagTexts.InspectFormat);

    public static void Prune(FlagSet flags)
    {
        flags.Bool("all", "a", "Remove all unused volumes, not just anonymous ones");
        flags.AddFilter("Provide filter values (e.g. \"label=<label>\", or \"until=720h\" for the data of removed services)", "filter");
        flags.Bool("force", "f", "Do not prompt for confirmation");
    }

    public static void Rm(FlagSet flags)
    {
        flags.Bool("force", "f", "Force the removal of one or more volumes");
        flags.AddText("node", "Remove an old copy from this node, through a manager");
    }
}
