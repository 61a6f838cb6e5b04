using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Client;

/// <summary>What <c>config.json</c> adds to a command line: output formats, and proxy variables for new containers.</summary>
internal static class ClientDefaults
{
    private static readonly string[] s_proxies = ["http", "https", "no", "ftp", "all"];

    /// <summary>Sets <c>--format</c> for a command whose flags choose no output.</summary>
    /// <param name="context">Has the file.</param>
    /// <param name="path">The command's names, beginning with the program's.</param>
    /// <param name="flags">Changed in place.</param>
    public static void ApplyFormat(CliContext context, string path, FlagSet flags)
    {
        if (FormatKey(path.Split(' ')[1..]) is { } key && !flags.ChangedAny("format", "quiet", "pretty", "tree")
            && Settings(context).Text(key) is { Length: > 0 } format)
        {
            flags.Parse((key, format) is ("serviceInspectFormat", "pretty") ? ["--pretty"] : ["--format", format], interspersed: false);
        }
    }

    /// <summary>Under the name <c>docker</c>, sets <c>--platform</c> from the environment for a command that brings an image.</summary>
    public static void ApplyPlatform(CliContext context, Command command, FlagSet flags)
    {
        if (context.IsDocker && command.Name is "build" or "create" or "import" or "pull" or "run" && !flags.Changed("platform")
            && context.Environment("DOCKER_DEFAULT_PLATFORM") is { Length: > 0 } platform && flags.All.Any(flag => flag.Name == "platform"))
        {
            flags.Parse(["--platform", platform], interspersed: false);
        }
    }

    /// <summary>The variables of <c>proxies</c> for the engine in use, in upper and lower case, except those that are given.</summary>
    public static IEnumerable<string> ProxyVariables(CliContext context, IEnumerable<string> given)
    {
        if (Settings(context).At("proxies") is not { Exists: true } all)
        {
            return [];
        }

        var proxies = all.At(context.EngineChoice.Find().ToString()) is { Exists: true } own ? own : all.At("default");
        var names = given.Select(variable => variable.Split('=')[0]).ToHashSet(StringComparer.Ordinal);
        return from kind in s_proxies
               let value = proxies.Text(kind + "Proxy")
               from name in new[] { kind.ToUpperInvariant() + "_PROXY", kind + "_proxy" }
               where value.Length > 0 && !names.Contains(name)
               select $"{name}={value}";
    }

    private static string? FormatKey(string[] command) => command switch
    {
        ["ps"] or ["container", "ls" or "ps"] or ["project", "ps"] => "psFormat",
        ["stats"] or ["container", "stats"] => "statsFormat",
        ["images"] or ["image", "ls"] => "imagesFormat",
        ["network", "ls"] => "networksFormat",
        ["volume", "ls"] => "volumesFormat",
        ["node", "ls"] => "nodesFormat",
        ["secret", "ls"] => "secretFormat",
        ["config", "ls"] => "configFormat",
        ["service", "ls"] or ["stack", "services"] => "servicesFormat",
        ["service" or "stack" or "node", "ps"] => "tasksFormat",
        ["service", "inspect"] => "serviceInspectFormat",
        _ => null,
    };

    /// <summary>As with Docker, a file that cannot be read stops no command that can do without it.</summary>
    public static Json Settings(CliContext context)
    {
        try
        {
            return context.EngineChoice.Config.Read();
        }
        catch (Exception error) when (error is CliException or IOException or UnauthorizedAccessException)
        {
            context.Error.WriteLine($"WARNING: {error.Message}");
            return Json.Absent;
        }
    }
}
