namespace SwarmNet.Cli.Extensions;

internal abstract partial class CliExtension
{
    static partial void AddDraining(List<CliExtension> all) => all.Add(new Draining.DrainingExtension());
}
