using SwarmNet.Features.Volumes;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Volumes;

public sealed class MountRuleTests
{
    private static readonly string[] s_scratch =
        ["/tmp", "/tmp/", "/tmp/app", "/var/tmp", "/run", "/var/run/postgresql", "/var/cache/nginx", "/var/log", "//var/log"];

    private static readonly string[] s_others = ["/data", "/var", "/var/lib/mysql", "/tmpdata", "/runner", "/app/tmp", "/tmp/../data"];

    [Test]
    public void An_images_volume_at_a_scratch_path_is_never_data([ValueSource(nameof(s_scratch))] string path) => Assert.That(
        Enum.GetValues<VolumeContents>().Select(contents => MountRules.Classify(MountOrigin.Image, path, contents, hasCopies: true)),
        Is.All.EqualTo(MountRole.Scratch));

    [Test]
    public void What_the_user_has_declared_is_data_at_any_path()
    {
        foreach (var (path, contents) in s_scratch.Concat(s_others).SelectMany(_ => Enum.GetValues<VolumeContents>(), (a, b) => (a, b)))
        {
            Assert.That(MountRules.Classify(MountOrigin.Named, path, contents), Is.EqualTo(MountRole.Declared));
            Assert.That(MountRules.Classify(MountOrigin.Unnamed, path, contents).IsData, Is.EqualTo(contents != VolumeContents.Unchanged));
        }
    }

    [TestCase(VolumeContents.Unknown, false, "Written")]
    [TestCase(VolumeContents.Unchanged, false, "Unchanged")]
    [TestCase(VolumeContents.Copies, false, "Copies")]
    [TestCase(VolumeContents.Data, false, "Written")]
    [TestCase(VolumeContents.Data, true, "Mixed")]
    [TestCase(VolumeContents.Database, false, "Database")]
    [TestCase(VolumeContents.Database, true, "Mixed")]
    public void Elsewhere_the_contents_of_an_images_volume_decide(VolumeContents contents, bool hasCopies, string role) =>
        Assert.That(s_others.Select(path => $"{MountRules.Classify(MountOrigin.Image, path, contents, hasCopies)}"), Is.All.EqualTo(role));

    [TestCase("shop_.web-tmp.{{.Task.Slot}}", false, true)]
    [TestCase("shop_.web-tmp.{{.Task.Slot}}", true, false)]
    [TestCase("shop_.web-tmp.1", false, false)]
    [TestCase("shop_.-tmp", false, false)]
    [TestCase("shop_tmp.{{.Task.Slot}}", false, false)]
    public void Under_up_only_a_replicas_own_volume_of_its_image_is_scratch(string source, bool isDeclared, bool isScratch)
    {
        var mount = new Mount { Type = Mount.Types.MountType.Volume, Source = source, Target = "/tmp", VolumeOptions = new() };
        mount.VolumeOptions.Labels[isDeclared ? MountRules.DeclaredLabel : "other"] = "";
        var spec = Manager.Tests.Specs.Replicated("shop_web", 1);
        spec.Annotations.Labels[ReplicaNames.StackLabel] = "shop";
        spec.Task.Container.Mounts.Add(mount);
        Assert.That(VolumeUse.Of(spec).Single().IsScratch, Is.EqualTo(isScratch));
    }
}
