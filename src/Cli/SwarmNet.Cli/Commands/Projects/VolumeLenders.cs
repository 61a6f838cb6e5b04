using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Shares the anonymous volumes of the services that <c>volumes_from</c> names. The loader has shared the other mounts.</summary>
internal sealed class VolumeLenders(StackSpec stack, ProjectModel model, IReadOnlyDictionary<string, ServiceSpec> running)
{
    // The last lender of a service comes first, because it wins.
    private readonly List<(string Borrower, string Lender, bool IsReadOnly)> _loans =
    [
        .. from service in model.Services
           from entry in Enumerable.Reverse(service.Value.VolumesFrom)
           let words = entry.Split(':', ',')
           let borrower = ProjectNames.OfService(stack.Name, service.Key)
           select (borrower, ProjectNames.OfService(stack.Name, words[0]), words.Skip(1).Contains("ro")),
    ];

    public bool Contains(ServiceSpec service) => _loans.Exists(loan => loan.Lender == service.Name);

    /// <summary>Call it when the volumes of the service's lenders have their names.</summary>
    public void LendTo(ServiceSpec service)
    {
        var container = SpecParts.ContainerOf(service);
        foreach (var (_, name, isReadOnly) in _loans.Where(loan => loan.Borrower == service.Name))
        {
            var lender = stack.Services.FirstOrDefault(one => one.Name == name) ?? running.GetValueOrDefault(name)
                ?? throw new CliException($"{service.Name} takes the volumes of {name}, which is not deployed: leave --no-deps out");
            var own = SpecParts.MountsOf(service);
            var taken = own.Select(TargetOf).Concat(FileSetLabel.Parse("", container.Labels)!.Keys);
            var lent = SpecParts.MountsOf(lender).Where(IsAnonymous).ExceptBy(taken, TargetOf);
            container.Mounts = [.. own, .. lent.Select(mount => Borrowed(mount, isReadOnly))];
        }
    }

    private static string TargetOf(Mount mount) => UnixPath.Clean(mount.Target!);

    private bool IsAnonymous(Mount mount) =>
        _loans.Exists(loan => ProjectVolumeNames.IsAnonymousOf(stack.Name, loan.Lender, mount.Source ?? ""));

    private Mount Borrowed(Mount mount, bool isReadOnly) => ProjectDraft.VolumeMount(
        stack, ImageVolumes.FirstOf(mount.Source!), mount.Target!, isReadOnly ? true : mount.ReadOnly, new() { NoCopy = true });
}
