using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine.Volumes;

namespace SwarmNet.Engine.Tests;

public sealed class ListedVolumeTests
{
    [Test]
    public async Task A_list_shows_what_another_store_has_changed([Values(0, 50)] int ageMs)
    {
        using var folder = new TemporaryFolder();
        var (lister, other) = (Open(), Open());
        foreach (var owner in (string[])["a", "b", "c"])
        {
            other.Create("data", new Dictionary<string, string> { ["owner"] = owner }, new Dictionary<string, string>());

            // Only a file that is old enough is remembered, and its age comes from the kernel's clock.
            await Task.Delay(ageMs);
            Assert.That(new[] { lister.List(), lister.List() }.Select(list => list.Single().Labels["owner"]), Is.All.EqualTo(owner));
            other.TryRemove("data", () => false);
        }

        Assert.That(lister.List(), Is.Empty);

        VolumeStore Open() => new(folder.Path, TimeProvider.System, NullLogger.Instance);
    }
}
