using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Flags;

/// <summary>Flags of the image commands: names, defaults and help texts of Docker's CLI.</summary>
internal static class ImageFlags
{
    public static void Images(FlagSet flags)
    {
        flags.Bool("all", "a", "Show all images (default hides intermediate images)");
        flags.Bool("cluster", "", "Show the images of all nodes");
        flags.Bool("digests", "", "Show digests");
        flags.AddFilter();
        flags.AddText("format", FlagTexts.ListFormat);
        flags.Bool("no-trunc", "", "Don't truncate output");
        flags.Bool("quiet", "q", "Only show image IDs");
    }

    public static void Load(FlagSet flags)
    {
        flags.AddText("input,i", "Read from tar archive file, instead of STDIN");
        PlatformFlag.Add(flags);
        flags.Bool("quiet", "q", "Suppress the load output");
    }

    public static void Import(FlagSet flags)
    {
        flags.AddList("change,c", "Apply Dockerfile instruction to the created image");
        flags.AddText("message,m", "Set commit message for imported image");
        flags.AddText("platform", "Set platform if server is multi-platform capable");
    }

    public static void Login(FlagSet flags)
    {
        flags.AddText("password,p", "Password");
        flags.Bool("password-stdin", "", "Take the password from stdin");
        flags.AddText("username,u", "Username");
    }

    public static void Rmi(FlagSet flags)
    {
        flags.Bool("force", "f", "Force removal of the image");
        flags.Bool("no-prune", "", "Do not delete untagged parents");
        PlatformFlag.Add(flags);
    }

    public static void ImageInspect(FlagSet flags)
    {
        flags.AddText("format,f", FlagTexts.InspectFormat);
        PlatformFlag.Add(flags);
    }

    public static void ImagePull(FlagSet flags)
    {
        flags.Bool("all-tags", "a", "Download all tagged images in the repository");
        flags.AddText("platform", "Set platform if server is multi-platform capable");
        flags.Bool("quiet", "q", "Suppress verbose output");
    }

    // Content trust is not offered: its flag is left out.
    public static void Push(FlagSet flags)
    {
        flags.Bool("all-tags", "a", "Push all tags of an image to the repository");
        flags.Bool("quiet", "q", "Suppress verbose output");
    }

    public static void Save(FlagSet flags)
    {
        flags.AddText("output,o", "Write to a file, instead of STDOUT");
        PlatformFlag.Add(flags);
    }

    public static void History(FlagSet flags)
    {
        flags.AddText("format", FlagTexts.ListFormat);
        flags.Bool("human", "H", "Print sizes and dates in human readable format (default true)", true);
        PlatformFlag.Add(flags);
        flags.Bool("no-trunc", "", "Don't truncate output");
        flags.Bool("quiet", "q", "Only show image IDs");
    }

    public static void Prune(FlagSet flags)
    {
        flags.Bool("all", "a", "Remove all unused images, not just dangling ones");
        flags.AddFilter("Provide filter values (e.g. \"until=<timestamp>\")", "filter");
        flags.Bool("force", "f", "Do not prompt for confirmation");
    }

    public static void Search(FlagSet flags)
    {
        flags.AddFilter();
        flags.AddText("format", "Pretty-print search using a Go template");
        flags.AddInt("limit", "Max number of search results");
        flags.Bool("no-trunc", "", "Don't truncate output");
    }
}
