using System.Diagnostics;
using System.Runtime.CompilerServices;
using Library = SwarmNet.Raft.Tests.ReleaseMember.Library;

namespace SwarmNet.Raft.Tests;

/// <summary>Members of the latest release, which is built from the git history, beside members of this tree.</summary>
[Category("Long")]
[Platform("Linux")]
public sealed class MixedReleaseTests
{
    private const string Release = "6c1d81f0";

    [Test, CancelAfter(600_000)]
    public async Task Snapshots_travel_between_releases_and_folders_go_back_and_forward([Values] bool isLeaderOld, CancellationToken token)
    {
        string built = await BuildReleaseAsync(token);
        (Library old, Library current) = (new(built), new(AppContext.BaseDirectory));
        await using TestMembers places = new(token);
        ReleaseMember?[] members = new ReleaseMember?[3];
        try
        {
            members[0] = await StartAsync(0, isLeaderOld ? old : current);
            Assert.That(await members[0]!.LibraryPathAsync(), Does.StartWith(isLeaderOld ? built : AppContext.BaseDirectory));
            await members[0]!.WriteAsync("first");
            members[1] = await StartAsync(1, isLeaderOld ? current : old);
            members[2] = await StartAsync(2, isLeaderOld ? old : current);

            // Each misses more than the log keeps, and returns in the other release, twice.
            for (int round = 0; round < 6; round++)
            {
                (int absent, ReleaseMember leader) = (round % 3, members[(round + 1) % 3]!);
                Library next = members[absent]!.Version == old ? current : old;
                await leader.LeadAsync();
                await members[absent]!.DisposeAsync();
                members[absent] = null;
                await leader.WriteAsync($"round{round}-");
                members[absent] = await StartAsync(absent, next);

                string expected = await leader.ListAsync();
                Assert.That(expected.Split('\n'), Has.Length.EqualTo(300 * (round + 2)));
                Assert.That(await Task.WhenAll(members.Select(member => member!.ListAsync())), Is.All.EqualTo(expected));
            }
        }
        finally
        {
            await Task.WhenAll(members.OfType<ReleaseMember>().Select(member => member.DisposeAsync().AsTask()));
        }

        Task<ReleaseMember> StartAsync(int member, Library library) =>
            ReleaseMember.StartAsync(library, places.AddressOf(member), [places.AddressOf(0)], places.FolderOf(member), token);
    }

    private static async Task<string> BuildReleaseAsync(CancellationToken token, [CallerFilePath] string source = "")
    {
        string repository = Path.GetFullPath(Path.Combine(source, "../../../.."));
        using Process build = Process.Start(
            Path.Combine(repository, "scripts", "api-baseline.sh"), [$"{Release}-runnable", "SwarmNet.Linux", "SwarmNet.Raft"]);
        await build.WaitForExitAsync(token);
        Assert.That(build.ExitCode, Is.Zero, $"release {Release} could not be built; a shallow clone lacks it");
        return Path.Combine(repository, "artifacts", "api", $"{Release}-runnable");
    }
}
