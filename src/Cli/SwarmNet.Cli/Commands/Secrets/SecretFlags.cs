using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Flags;

/// <summary>Flags of the secret commands: names, defaults and help texts of Docker's CLI.</summary>
internal static class SecretFlags
{
    public static void Create(FlagSet flags)
    {
        flags.AddText("driver,d", "Secret driver");
        flags.AddList("label,l", "Secret labels");
        flags.AddText("template-driver", "Template driver");
    }

    public static void Update(FlagSet flags)
    {
        flags.Bool("detach", "d", "Exit immediately instead of waiting for the services to converge");
        flags.Bool("quiet", "q", "Suppress progress output");
    }

    public static void Ls(FlagSet flags)
    {
        flags.AddFilter();
        flags.AddText("format", FlagTexts.ListFormat);
        flags.Bool("quiet", "q", "Only display IDs");
    }

    public static void Inspect(FlagSet flags)
    {
        flags.AddText("format,f", FlagTexts.InspectFormat);
        flags.Bool("pretty", "", "Print the information in a human friendly format");
    }

    public static void ConfigCreate(FlagSet flags)
    {
        flags.AddList("label,l", "Config labels");
        flags.AddText("template-driver", "Template driver");
    }

    public static void ConfigLs(FlagSet flags)
    {
        flags.AddFilter();
        flags.AddText("format", FlagTexts.ListFormat);
        flags.Bool("quiet", "q", "Only display IDs");
    }

    public static void ConfigInspect(FlagSet flags)
    {
        flags.AddText("format,f", FlagTexts.InspectFormat);
        flags.Bool("pretty", "", "Print the information in a human friendly format");
    }
}
