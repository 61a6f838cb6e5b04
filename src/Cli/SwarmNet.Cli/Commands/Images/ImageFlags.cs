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
        flags.Add("filter", "f", FlagKind.List, "filter", "Filter output based on conditions provided", check: FlagChecks.Filter);
        flags.Add("format", "", FlagKind.Text, "string", FlagTexts.ListFormat);
        flags.Bool("no-trunc", "", "Don't truncate output");
        flags.Bool("quiet", "q", "Only show image IDs");
    }

    public static void Load(FlagSet flags)
    {
        flags.Add("input", "i", FlagKind.Text, "string", "Read from tar archive file, instead of STDIN");
        flags.Bool("quiet", "q", "Suppress the load output");
    }

    public static void Import(FlagSet flags)
    {
        flags.Add("change", "c", FlagKind.List, "list", "Apply Dockerfile instruction to the created image");
        flags.Add("message", "m", FlagKind.Text, "string", "Set commit message for imported image");
        flags.Add("platform", "", FlagKind.Text, "string", "Set platform if server is multi-platform capable");
    }

    public static void Login(FlagSet flags)
    {
        flags.Add("password", "p", FlagKind.Text, "string", "Password");
        flags.Bool("password-stdin", "", "Take the password from stdin");
        flags.Add("username", "u", FlagKind.Text, "string", "Username");
    }

    public static void Rmi(FlagSet flags)
    {
        flags.Bool("force", "f", "Force removal of the image");
        flags.Bool("no-prune", "", "Do not delete untagged parents");
    }

    public static void ImageInspect(FlagSet flags)
    {
        flags.Add("format", "f", FlagKind.Text, "string", FlagTexts.InspectFormat);
    }

    public static void ImagePull(FlagSet flags)
    {
        flags.Add("platform", "", FlagKind.Text, "string", "Set platform if server is multi-platform capable");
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
        flags.Add("output", "o", FlagKind.Text, "string", "Write to a file, instead of STDOUT");
    }

    public static void History(FlagSet flags)
    {
        flags.Add("format", "", FlagKind.Text, "string", FlagTexts.ListFormat);
        flags.Bool("human", "H", "Print sizes and dates in human readable format (default true)", true);
        flags.Bool("no-trunc", "", "Don't truncate output");
        flags.Bool("quiet", "q", "Only show image IDs");
    }

    public static void Prune(FlagSet flags)
    {
        flags.Bool("all", "a", "Remove all unused images, not just dangling ones");
        flags.Add("filter", "", FlagKind.List, "filter", "Provide filter values (e.g. \"until=<timestamp>\")", check: FlagChecks.Filter);
        flags.Bool("force", "f", "Do not prompt for confirmation");
    }

    public static void Search(FlagSet flags)
    {
        flags.Add("filter", "f", FlagKind.List, "filter", "Filter output based on conditions provided", check: FlagChecks.Filter);
        flags.Add("format", "", FlagKind.Text, "string", "Pretty-print search using a Go template");
        flags.Add("limit", "", FlagKind.Int, "int", "Max number of search results");
        flags.Bool("no-trunc", "", "Don't truncate output");
    }
}
