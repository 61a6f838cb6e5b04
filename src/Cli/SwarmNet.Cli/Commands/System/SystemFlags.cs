using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Flags;

/// <summary>Flags of the system commands: names, defaults and help texts of Docker's CLI.</summary>
internal static class SystemFlags
{
    public static void Info(FlagSet flags) => flags.AddText("format,f", FlagTexts.InspectFormat);

    public static void Version(FlagSet flags) => flags.AddText("format,f", FlagTexts.InspectFormat);

    public static void Events(FlagSet flags)
    {
        flags.AddFilter();
        flags.AddText("format", FlagTexts.InspectFormat);
        flags.AddText("since", "Show all events created since timestamp");
        flags.AddText("until", "Stream events until this timestamp");
    }

    public static void DiskUsage(FlagSet flags)
    {
        flags.AddText("format", FlagTexts.ListFormat);
        flags.Bool("verbose", "v", "Show detailed information on space usage");
    }
}
