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
        flags.Bool("overtake", "", "Do not wait for a stack's running migration or rollout");
        flags.Bool("quiet", "q", "Suppress progress output");
    }

    public static void ConfigCreate(FlagSet flags)
    {
        flags.AddList("label,l", "Config labels");
        flags.AddText("template-driver", "Template driver");
    }
}
