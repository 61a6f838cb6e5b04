using SwarmNet.Cli.Extensions.Stopping;

namespace SwarmNet.Cli.Extensions;

internal abstract partial class CliExtension
{
    static partial void AddStopping(List<CliExtension> all) => all.Add(new StoppingCommands());
}
