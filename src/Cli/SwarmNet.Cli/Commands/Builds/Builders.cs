using SwarmNet.Cli.CommandLine;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands;

/// <summary>Chooses between the manager and buildx, for one command.</summary>
internal sealed class Builders
{
    private readonly CliContext _context;
    private readonly string _choice;
    private readonly BuildxBuilder _buildx;

    public Builders(Invocation invocation, TextWriter progress)
    {
        var isQuiet = invocation.Flags.Changed("quiet") && invocation.Flags.IsSet("quiet");
        _context = invocation.Context;
        _choice = invocation.Flags.Changed("builder") ? invocation.Flags.Text("builder") : "auto";
        Manager = new(_context, progress, isQuiet);
        _buildx = new(_context, Manager, progress, isQuiet);
    }

    public ManagerBuilder Manager { get; }

    public static void AddFlag(FlagSet flags) => flags.AddText(
        "builder", "Where to build (\"manager\", \"buildx\" on this machine, or \"auto\" for the manager if it can)", check: text =>
        {
            if (text is not ("auto" or "manager" or "buildx"))
            {
                throw new FormatException("expected auto, manager or buildx");
            }
        });

    /// <param name="order">What to build.</param>
    /// <param name="isBuiltHere">Whether this command also builds a base image, so that either builder can have it.</param>
    public IBuilder Choose(BuildOrder order, Func<string, bool>? isBuiltHere = null)
    {
        order.Folder.WarnOfLineEnds(_context.Error);
        if (_choice == "buildx")
        {
            return _buildx.Problem is not { } problem ? _buildx
                : throw new CliException($"buildx cannot be used: {problem}\nStart Docker with buildx, or leave out --builder.");
        }

        // Under the name "docker", this program is itself the command that would run buildx.
        if (_choice == "manager" || _context.IsDocker || Manager.Obstacle(order) is not { } obstacle || _buildx.Problem is not null)
        {
            return Manager;
        }

        if (order.BaseImages.FirstOrDefault(image => isBuiltHere?.Invoke(image) != true && IsOnlyOnManager(image)) is { } name)
        {
            _context.Error.WriteLine($"buildx cannot take over, because only the manager has the image {name}");
            return Manager;
        }

        _context.Error.WriteLine($"Using buildx on this machine, because {obstacle}");
        return _buildx;
    }

    /// <summary>Builds the context on the standard input.</summary>
    public string BuildInput(StackBuild build, string dockerfile) => _choice == "buildx"
        ? throw new CliException("--builder buildx needs a folder as the context: unpack the archive, or give a Dockerfile with --file -")
        : Manager.Send(build, output => BuildFolder.WriteInput(_context.OpenInput(), output), ("dockerfile", dockerfile));

    private bool IsOnlyOnManager(string name) => Manager.Inspect(name) is { RepoDigests.Count: 0 } && _buildx.Inspect(name) is null;
}
