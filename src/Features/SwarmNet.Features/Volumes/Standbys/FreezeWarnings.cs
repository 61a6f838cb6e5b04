using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>Warns of a volume that is outgrowing its freeze, while its copies still succeed. Pure.</summary>
internal static class FreezeWarnings
{
    // Below both, a long freeze shows a busy host rather than a large volume.
    private const long ManyBytes = 128 << 20;
    private const long ManyFiles = 20_000;

    public static IEnumerable<Reason> Explain(StoreView view, ServiceSpec spec) =>
        Of(view, spec).Select(one => new Reason(one.Subject, one.Text, one.Remedy) { IsNote = true });

    public static IEnumerable<Finding> Findings(StoreView view) =>
        view.Services.All.SelectMany(service => Of(view, service.Spec)).DistinctBy(one => one.Subject)
            .Select(one => new Finding(Finding.Warning, "volumes", "", $"{one.Subject} {one.Text}", one.Remedy));

    /// <summary>For a freeze that is too short, or nearly so.</summary>
    public static string Remedy(string service, SnapshotMethod method)
    {
        var longer = $"allow a longer freeze ({Wording.Update(service, $"--label-add {KnownLabels.VolumeCopyFreeze}=TIME")})";
        return method switch
        {
            SnapshotMethod.Convertible => $"restart it, which makes the volume a Btrfs subvolume ({Wording.Update(service, "--force")})",
            SnapshotMethod.Subvolume => longer,
            _ => $"{longer}, or keep the volume on Btrfs, or use the database's own replication",
        };
    }

    private static IEnumerable<(string Subject, string Text, string Remedy)> Of(StoreView view, ServiceSpec spec)
    {
        // The volumes of a group share their attempt.
        foreach (var home in StandbyPolicy.Homes(view, spec).DistinctBy(home => home.Volume.Attempt?.CopyId))
        {
            if (home.Volume.Attempt is not { Failure.Length: 0 } last || (last.FrozenBytes < ManyBytes && last.Files < ManyFiles))
            {
                continue;
            }

            var limit = StandbyPolicy.Of(view, home)?.Freeze.TotalMilliseconds;
            if (2L * last.FrozenMilliseconds > limit)
            {
                yield return (
                    $"volume {home.Name}",
                    $"is nearly too large for its freeze: the last copy took {last.FrozenMilliseconds} of {(long)limit} ms "
                        + $"to list {last.Files} files and stage {Wording.Bytes(last.FrozenBytes)} of changing ones",
                    Remedy(spec.Annotations.Name, last.Method));
            }
        }
    }
}
