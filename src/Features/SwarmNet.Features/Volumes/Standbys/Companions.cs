namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>The groups of one project's volumes that are on one node and have equal standby settings. Pure.</summary>
internal static class Companions
{
    /// <summary>The other groups beside this one, each with one of its copies.</summary>
    public static List<(VolumeGroup Group, VolumeCopy Home)> Of(StoreView view, VolumeGroup own, string nodeId)
    {
        if (ProjectOf(own) is not { } project || StandbyPolicy.Of(own) is not { } policy)
        {
            return [];
        }

        var homes = view.Services.All.Where(service => ServiceStates.ProjectOf(service.Spec.Annotations) == project)
            .SelectMany(service => StandbyPolicy.Homes(view, service.Spec)).Where(home => home.NodeId == nodeId);
        var seen = own.Names.ToHashSet();
        List<(VolumeGroup, VolumeCopy)> companions = [];
        foreach (var home in homes.OrderBy(home => home.Name, StringComparer.Ordinal).Where(home => !seen.Contains(home.Name)))
        {
            var group = VolumeGroup.Of(view, [home]);
            seen.UnionWith(group.Names);
            if (StandbyPolicy.Of(group) == policy && ProjectOf(group) == project)
            {
                companions.Add((group, home));
            }
        }

        return companions;
    }

    /// <summary>A volume that two projects share counts to the first by name.</summary>
    public static string? ProjectOf(VolumeGroup group) =>
        group.Members.Select(member => ServiceStates.ProjectOf(member.Spec.Annotations)).Min(StringComparer.Ordinal);
}
