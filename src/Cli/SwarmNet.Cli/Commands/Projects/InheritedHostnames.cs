using Docker.DotNet.Models;
using Google.Protobuf;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Projects;
using ServiceIdentity = SwarmNet.Protocol.ServiceIdentity;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Gives the services that go on with Docker Compose's data the host names of its containers.</summary>
internal sealed class InheritedHostnames(ProjectDraft draft, ComposeVolumes compose)
{
    public void Send(List<FoundData> uploads)
    {
        var uploaded = uploads.Select(data => data.Volume).ToHashSet();
        var others = draft.Stack.Services.Where(service => !IsAllUploaded(service) && !draft.Running.ContainsKey(service.Name!));
        Send(draft.Stack.Services.Where(IsAllUploaded), isOnlyIfUnknown: false);

        // A service that has other data in the swarm keeps the name that it has there.
        Send(others.Where(service => VolumesOf(service).Any(uploaded.Contains) || WritesToHost(service)), isOnlyIfUnknown: true);

        bool IsAllUploaded(ServiceSpec service) => VolumesOf(service).Any(uploaded.Contains)
            && !VolumesOf(service).Any(volume => draft.Plan.Swarm.Volumes.GetValueOrDefault(volume));
    }

    private static IEnumerable<string> VolumesOf(ServiceSpec service) => SpecParts.MountsOf(service)
        .Where(mount => SpecParts.IsNodeVolume(mount) && mount.ReadOnly != true).Select(mount => ImageVolumes.FirstOf(mount.Source!));

    private static bool WritesToHost(ServiceSpec service) => SpecParts.MountsOf(service)
        .Any(mount => mount.ReadOnly != true && HostMounts.PathOf(mount) is { } path && !RivalWriters.IsOfSystem(path));

    private void Send(IEnumerable<ServiceSpec> services, bool isOnlyIfUnknown)
    {
        var identities = services
            .Select(service => new ServiceIdentity { Service = service.Name, Replicas = { compose.Replicas(service.Name!) } })
            .Where(identity => identity.Replicas.Count > 0).ToList();
        if (identities.Count == 0)
        {
            return;
        }

        try
        {
            var encoded = identities.ConvertAll(one => Convert.ToBase64String(one.ToByteArray()));
            draft.Client.Call(DeploymentCalls.StoreIdentities, new(draft.Stack.Name, isOnlyIfUnknown), new() { Identities = encoded });
        }
        catch (EngineException refusal) when (refusal.Status == 403)
        {
            Warn(identities);
        }
    }

    private void Warn(List<ServiceIdentity> identities)
    {
        foreach (var identity in identities)
        {
            draft.Note($"warning: {identity.Service} does not inherit its container's host name, because that takes the role admin: "
                + $"if its data needs that, add \"hostname: {identity.Replicas[0].Hostname}\"");
        }
    }
}
