using SwarmNet.EngineApi;
using SwarmNet.Features.Tests.Volumes;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.Tests.Backups;

[Category("Kernel")]
public sealed class RestoredCopyTests
{
    [Test]
    public async Task A_kept_copy_outlasts_its_daemon_and_is_installed_once()
    {
        using var rig = new PatchRig("tmpfs", "tmpfs");
        rig.Transfers.Install("data", await KeepAsync(rig, "monday"));
        var (overtaken, id) = (await KeepAsync(rig, "tuesday"), await KeepAsync(rig, "friday"));
        var restarted = rig.RestartTarget();

        var replaced = restarted.Install("data", id);

        Assert.That(restarted.Install("data", id), Is.EqualTo(replaced));
        Assert.That(() => restarted.Install("data", overtaken), Throws.TypeOf<ApiException>());
        Assert.That(rig.Target.List().Select(volume => File.ReadAllText($"{volume.Path}/row")), Is.EqualTo(["friday", "monday"]));
    }

    [Test]
    public async Task Only_the_latest_replaced_copy_is_safe_from_a_prune()
    {
        using var rig = new PatchRig("tmpfs", "tmpfs");
        List<string> replaced = [];
        foreach (var day in (string[])["monday", "tuesday", "friday"])
        {
            replaced.Add(rig.Transfers.Install("data", await KeepAsync(rig, day)));
        }

        Assert.That(replaced[1..].Select(rig.Target.IsProtected), Is.EqualTo([false, true]));
        rig.Target.Stamps.Write(replaced[2], new() { Name = "data", Id = "id", State = Protocol.VolumeStamp.Types.State.Superseded });
        Assert.That(rig.Target.IsProtected(replaced[2]), "the target of its move may be lost");
    }

    private static async Task<string> KeepAsync(PatchRig rig, string row)
    {
        await File.WriteAllTextAsync($"{rig.Data}/row", row);
        using var archive = new MemoryStream();
        await VolumeArchive.WriteAsync(rig.Data, archive, isLive: false, default);
        var id = await rig.Transfers.StageBesideAsync("data", like: null, new MemoryStream(archive.ToArray()), progress: null, default);
        rig.Transfers.KeepForRestore("data", id);
        return id;
    }
}
