using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Compose;
using SwarmNet.Compose.Notation;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands;

/// <summary><c>build</c>: builds an image for the node that is asked.</summary>
internal static class ImageBuild
{
    private static readonly (string Flag, string Parameter)[] s_plain =
    [
        ("target", "target"), ("network", "networkmode"), ("platform", "platform"), ("no-cache", "nocache"), ("pull", "pull"),
        ("rm", "rm"), ("force-rm", "forcerm"), ("cpuset-cpus", "cpusetcpus"), ("cpuset-mems", "cpusetmems"),
        ("cpu-shares", "cpushares"), ("cpu-period", "cpuperiod"), ("cpu-quota", "cpuquota"),
    ];

    private static readonly (string Flag, string Parameter)[] s_sizes =
        [("memory", "memory"), ("memory-swap", "memswap"), ("shm-size", "shmsize")];

    public static Command Command => new()
    {
        Use = "build [OPTIONS] PATH|-",
        Short = "Build an image from a Dockerfile",
        Flags = Flags,
        Run = Build,
        AliasPaths = ["image build", "build"],
        Example = "{0} build --tag web:1 .",
    };

    private static void Flags(FlagSet flags)
    {
        flags.AddList("add-host", "Add a custom host-to-IP mapping (host:ip)", FlagChecks.ExtraHost);
        flags.AddList("build-arg", "Set build-time variables", FlagChecks.Environment);
        Builders.AddFlag(flags);
        flags.AddInt("cpu-period", "Limit the CPU CFS (Completely Fair Scheduler) period");
        flags.AddInt("cpu-quota", "Limit the CPU CFS (Completely Fair Scheduler) quota");
        flags.AddInt("cpu-shares,c", "CPU shares (relative weight)");
        flags.AddText("cpuset-cpus", "CPUs in which to allow execution (0-3, 0,1)");
        flags.AddText("cpuset-mems", "MEMs in which to allow execution (0-3, 0,1)");
        flags.AddText("file,f", "Name of the Dockerfile, or - for STDIN (default \"PATH/Dockerfile\")");
        flags.Bool("force-rm", "", "Always remove a Docker Engine's intermediate containers");
        flags.AddText("iidfile", "Write the image ID to the file");
        flags.AddList("label", "Set metadata for an image", FlagChecks.Label);
        flags.AddText("memory,m", "Memory limit", check: FlagChecks.Bytes, type: "bytes");
        flags.AddText("memory-swap", "Swap limit equal to memory plus swap: -1 for no limit", check: FlagChecks.Swap, type: "bytes");
        flags.AddText("network", "Network of RUN instructions");
        flags.Bool("no-cache", "", "Do not use cache when building the image");
        flags.AddText("platform", "Set platform if server is multi-platform capable");
        flags.Bool("pull", "", "Always attempt to pull a newer version of base images");
        flags.Bool("quiet", "q", "Suppress the build output and print image ID on success");
        flags.Bool("rm", "", "Remove a Docker Engine's intermediate containers after a successful build", @default: true);
        flags.AddText("shm-size", "Size of /dev/shm", check: FlagChecks.Bytes, type: "bytes");
        flags.AddList("tag,t", "Name and optionally a tag in the \"name:tag\" format");
        flags.AddText("target", "Set the target build stage to build");
        flags.AddList("ulimit", "Ulimit options", FlagChecks.Ulimit, "ulimit");
    }

    private static int Build(Invocation invocation)
    {
        var (context, flags) = (invocation.Context, invocation.Flags);
        var (dockerfile, idFile) = (flags.Text("file"), flags.Text("iidfile"));
        if (invocation.Args[0] == "-" && dockerfile == "-")
        {
            throw new CliException("invalid argument: can't use stdin for both build context and dockerfile");
        }

        var folder = invocation.Args[0] == "-" ? null : new BuildFolder(invocation.Args[0], dockerfile, context.OpenInput);
        var arguments = ServiceFlagValues.Environment([], flags.List("build-arg"));
        var build = new StackBuild("", LocalPath.Full(invocation.Args[0]))
        {
            Arguments = [.. arguments],
            Parameters = [.. Parameters(flags).Select(one => KeyValuePair.Create(one.Name, one.Value))],
        };
        if (File.Exists(idFile))
        {
            // A failed build must not leave the ID of an earlier one.
            File.WriteAllText(idFile, "");
        }

        var builders = new Builders(invocation, flags.IsSet("quiet") ? context.Error : invocation.Out);
        var order = folder is null ? null : new BuildOrder(build, folder);
        var id = order is null ? builders.BuildInput(build, dockerfile) : builders.Choose(order).Build(order);
        if (flags.IsSet("quiet"))
        {
            invocation.Out.WriteLine(id);
        }

        if (idFile.Length > 0)
        {
            File.WriteAllText(idFile, id);
        }

        return 0;
    }

    private static IEnumerable<(string Name, string Value)> Parameters(FlagSet flags)
    {
        var limits = ServiceFlagValues.Ulimits(flags.List("ulimit"))
            .Select(limit => JsonSerializer.SerializeToNode(limit, EngineJson.Default.Ulimit));
        return
        [
            .. flags.List("tag").Select(tag => ("t", tag)),
            .. flags.List("add-host").Select(FlagChecks.SplitHost).Select(host => ("extrahosts", $"{host.Name}:{host.Address}")),
            .. s_plain.Where(one => flags.Changed(one.Flag)).Select(one => (one.Parameter, flags.Text(one.Flag))),
            .. s_sizes.Where(one => flags.Changed(one.Flag))
                .Select(one => (one.Parameter, Quantity.Swap(flags.Text(one.Flag)).ToString(CultureInfo.InvariantCulture))),
            ("labels", ManagerBuilder.Map(flags.List("label"), "")),
            ("ulimits", new JsonArray([.. limits]).ToJsonString()),
        ];
    }
}
