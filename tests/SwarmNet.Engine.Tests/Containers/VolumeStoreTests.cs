using SwarmNet.Engine.Volumes;

namespace SwarmNet.Engine.Tests.Containers;

public sealed class VolumeStoreTests
{
    [Test]
    public void A_volume_whose_record_is_damaged_keeps_its_data_and_can_be_used_and_removed()
    {
        using var folder = new TemporaryFolder();
        var log = new LogText();
        var volumes = new VolumeStore(folder.Path, TimeProvider.System, log);
        var path = volumes.Ensure("data", new Dictionary<string, string> { ["a"] = "b" }, "", data => File.WriteAllText(Path.Combine(data, "file"), "kept")).Path;
        volumes.Ensure("other", new Dictionary<string, string>(), "", null);
        File.WriteAllText(folder["data/volume.json"], "");

        Assert.That(volumes.List().Select(volume => volume.Name), Is.EqualTo(new[] { "data", "other" }));
        Assert.That(log.ToString(), Does.Contain(folder["data/volume.json"]).And.Contain("its labels are lost"));
        var again = volumes.Ensure("data", new Dictionary<string, string> { ["a"] = "c" }, "", null);
        Assert.That((File.ReadAllText(Path.Combine(again.Path, "file")), again.Path, again.Labels["a"]), Is.EqualTo(("kept", path, "c")));
        volumes.Remove("data");
        Assert.That(volumes.List().Single().Name, Is.EqualTo("other"));
    }

    [Test]
    public void Empty_options_make_a_plain_volume()
    {
        using var folder = new TemporaryFolder();
        var volumes = new VolumeStore(folder.Path, TimeProvider.System, new LogText());
        var options = new Dictionary<string, string> { ["type"] = "", ["o"] = "", ["device"] = "" };

        Assert.That(volumes.Create("data", new Dictionary<string, string>(), options).Options, Is.Empty);
    }

    [Test]
    public void A_volume_keeps_its_options_and_one_of_a_server_is_never_filled()
    {
        using var folder = new TemporaryFolder();
        var volumes = new VolumeStore(folder.Path, TimeProvider.System, new LogText());
        Dictionary<string, string> Options(string device) => new() { ["type"] = "nfs", ["o"] = "addr=10.0.0.5,rw", ["device"] = device };
        var labels = new Dictionary<string, string>();
        volumes.Create("data", labels, Options(":/a"));

        var used = volumes.Ensure("data", labels, "", _ => Assert.Fail("filled"));
        Assert.That(used.Options, Is.EqualTo(Options(":/a")));
        Assert.That(volumes.Ensure("data", labels, "", null, Options(":/a")).Path, Is.EqualTo(folder["data/_data"]));
        Assert.That(() => volumes.Create("data", labels, Options(":/b")), Throws.TypeOf<ContainerException>().With.Message.StartsWith("volume data exists on this node with other options"));
    }

    [Test]
    public void An_empty_folder_never_stands_in_for_a_volume_whose_options_are_lost()
    {
        using var folder = new TemporaryFolder();
        var (volumes, none) = (new VolumeStore(folder.Path, TimeProvider.System, new LogText()), new Dictionary<string, string>());
        volumes.Create("data", none, new Dictionary<string, string> { ["type"] = "nfs", ["o"] = "addr=10.0.0.5", ["device"] = ":/a" });
        File.WriteAllText(folder["data/volume.json"], "");

        Assert.That(() => volumes.Ensure("data", none, "", null), Throws.TypeOf<ContainerException>().With.Message.Contains("unreadable"));
        Assert.That(volumes.IsProtected("data"));
        volumes.Remove("data");
        Assert.That(volumes.Create("data", none, none).Options, Is.Empty);
    }
}
