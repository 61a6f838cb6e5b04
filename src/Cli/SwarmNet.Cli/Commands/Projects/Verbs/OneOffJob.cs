using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Features.OneOffs;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>How the job of <c>project run</c> differs from its service. Pure.</summary>
internal sealed class OneOffJob(FlagSet flags)
{
    /// <summary>Turns the stack's only service into the job.</summary>
    public void Apply(StackSpec stack)
    {
        var service = stack.Services[0];
        var (task, container) = (service.TaskTemplate!, SpecParts.ContainerOf(service));
        var job = OneOffSpec.Of(service, entrypoint: null, [.. container.Args ?? []]);
        foreach (var label in flags.List("label"))
        {
            SpecParts.ContainerOf(job).Labels![KeyValue.Cut(label, out var value)] = value ?? "";
        }

        if (service.Labels!.TryGetValue(HostIpLabel.Name, out var addresses) && service.EndpointSpec?.Ports?.Count > 0)
        {
            job.Labels![HostIpLabel.Name] = addresses;
        }

        job.TaskTemplate!.Networks = flags.IsSet("use-aliases") ? task.Networks : job.TaskTemplate.Networks;
        service.Name = flags.Text("name").OrNull() ?? job.Name;
        (service.Labels, service.TaskTemplate, service.Mode) = (job.Labels, job.TaskTemplate, job.Mode);
        (service.UpdateConfig, service.RollbackConfig) = (null, null);
    }
}
