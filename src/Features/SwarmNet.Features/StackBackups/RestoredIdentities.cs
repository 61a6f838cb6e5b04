using SwarmNet.Features.Deployments;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Identities;

namespace SwarmNet.Features.StackBackups;

/// <summary>The host names and addresses that come back with an archive's data. Pure.</summary>
internal static class RestoredIdentities
{
    public static List<ServiceIdentity> Of(StackState stack, ArchivedStack archive, bool isOnlyVolumes)
    {
        var copy = new StagingCopy(
            archive.Name, stack.Name, archive.Services.Select(spec => ("service", spec.Annotations.Name)).ToHashSet());
        List<ServiceIdentity> identities = [];
        foreach (var spec in archive.Services.Where(spec => IdentityRules.IsRecorded(new Service { Spec = spec })))
        {
            var name = spec.Annotations.Name;
            var identity = archive.Identities.Find(one => one.Service == name)?.Clone() ?? new ServiceIdentity { Service = name };
            if (archive.Name != stack.Name)
            {
                MakeCopy(identity, copy.NameOf("service", name), spec);
            }

            if (isOnlyVolumes)
            {
                KeepUsersOfVolumes(identity, spec, archive);
                identity.IsCopy = IdentityRecords.Find(stack.View, stack.Name, identity.Service)?.IsCopy == true;
            }

            if (identity.Replicas.Count > 0 || identity.IsCopy)
            {
                identities.Add(identity);
            }
        }

        if (!isOnlyVolumes && archive.Name == stack.Name)
        {
            // These services were down.
            identities.AddRange(archive.Identities.ExceptBy(archive.Services.Select(spec => spec.Annotations.Name), one => one.Service));
        }

        return identities;
    }

    /// <summary>A copy needs the original's host names to open its data, but must not ask for the original's addresses.</summary>
    private static void MakeCopy(ServiceIdentity identity, string name, ServiceSpec original)
    {
        identity.Service = name;
        identity.IsCopy = true;
        identity.CopiedHostname = original.Task.Container.Hostname;
        identity.Vips.Clear();
        foreach (var replica in identity.Replicas)
        {
            replica.Addresses.Clear();
        }
    }

    private static void KeepUsersOfVolumes(ServiceIdentity identity, ServiceSpec spec, ArchivedStack archive)
    {
        var users = identity.Replicas.Where(replica => VolumeUse.Of(spec, replica.Slot).Exists(IsRestored)).ToList();
        identity.Replicas.Clear();
        identity.Replicas.AddRange(users);

        bool IsRestored(VolumeUse use) => use.IsWritable && archive.Volumes.Exists(volume => volume.Name == use.Name);
    }
}
