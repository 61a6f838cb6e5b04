using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Playwright;
using SwarmNet.Perf.Page;

namespace SwarmNet.Cluster.Tests;

/// <summary>The site that <c>scripts/site.sh</c> builds; needs no lab.</summary>
[Category("Slow")]
[Category("Long")]
public sealed class ManualSiteTests
{
    private const int BuildSeconds = 1200;

    private string _folder = null!;

    private static string Script => Path.Combine(LabHarness.Repository, "scripts", "site.sh");

    private string Site => Path.Combine(_folder, "swarmnet");

    [SetUp]
    public void CreateFolder() => _folder = Directory.CreateTempSubdirectory("site-").FullName;

    [TearDown]
    public void RemoveFolder() => Directory.Delete(_folder, recursive: true);

    [Test]
    public async Task A_reader_finds_a_sample_a_page_and_a_method()
    {
        (await CommandResult.RunAsync(Script, [Site], BuildSeconds)).Ok();
        Assert.That(MissingTargets(), Is.Empty, "DocFX has accepted links to files that it has not written");

        // The site is below the server's root, as on GitHub Pages.
        var builder = WebApplication.CreateEmptyBuilder(new() { WebRootPath = _folder });
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var server = builder.Build();
        server.UseStaticFiles();
        await server.StartAsync();
        await using var chromium = await Chromium.StartAsync();
        var page = await chromium.OpenAsync($"{server.Urls.Single()}/swarmnet/index.html");

        await Assertions.Expect(page.Locator(".uses h2")).ToHaveTextAsync(["Run a swarm", "Take a package", "Measure a network"]);
        await Assertions.Expect(page.Locator("#search-query")).ToBeEnabledAsync();
        await page.ReadAsync("article", "This is the manual of version 0.");
        await page.PictureAsync("site-home");
        await page.FollowAsync("article", "The feed and the samples");
        await page.ReadAsync("#toc", "Package guides");
        await page.ReadAsync("#toc", "Survive a dead host");
        await page.PictureAsync("site-manual");
        await page.FollowAsync("article", "mini-swarm");
        await page.ReadAsync("article", "using SwarmNet.");
        await page.PictureAsync("site-source");
        await page.SetViewportSizeAsync(1366, 768);
        const string CountCut = "() => [...document.querySelectorAll('pre, pre code')].filter(e => e.scrollWidth > e.clientWidth).length";
        Assert.That(await page.EvaluateAsync<int>(CountCut), Is.Zero, "code is cut off");

        await SearchAsync(page, "autolock", "docs/reference/backup.html");
        await SearchAsync(page, "SetPromiscuous", "api/SwarmNet.Netlink.Route.RtnetlinkBatch.html");
        await page.ReadAsync("article", "Sets whether a link receives frames for any address.");
        await page.PictureAsync("site-type");
        Assert.That(File.ReadAllText($"{Site}/api/SwarmNet.Protocol.Node.html"), Does.Not.Contain("FieldNumber").And.Not.Contain("Equals("));
        await AskAsync(page);
        await page.FollowAsync("#navbar", "API reference");
        await page.ReadAsync("article", "SwarmNet.Hosting");
        await page.PictureAsync("site-packages");
        Assert.That(chromium.Errors, Is.Empty);
    }

    [Test]
    [Category("Kernel")]
    public async Task Broken_links_and_anchors_fail_the_build()
    {
        string[] links = ["no-page.md", "../samples/NoSource.cs", "backup.md#no-heading", "#no-anchor"];
        var glossary = Path.Combine(LabHarness.Repository, "docs", "reference", "glossary.md");
        var broken = Path.Combine(_folder, "glossary.md");
        await File.WriteAllLinesAsync(broken, [await File.ReadAllTextAsync(glossary), .. links.Select(link => $"[text]({link})")]);

        // Only the script's mount namespace has the broken page.
        const string Commands = """mount --bind "$0" "$1" && exec "$2" "$3" """;
        var result = await CommandResult.RunAsync(
            "unshare", ["--mount", "sh", "-c", Commands, broken, glossary, Script, Site], BuildSeconds);

        Assert.That(result.ExitCode, Is.Not.Zero);
        Assert.That(links.Where(link => !result.Error.Contains(link.TrimStart('.'), StringComparison.Ordinal)), Is.Empty, result.Error);
        Assert.That(Site, Does.Not.Exist);
    }

    private static async Task AskAsync(IPage page)
    {
        var lines = File.ReadLines(Path.Combine(LabHarness.Repository, "tests/SwarmNet.Cluster.Tests/Manual/site-queries.txt")).Skip(1);
        foreach (var (query, expected) in lines.Select(line => line.Split(" | ")).Select(pair => (pair[0], pair[1])))
        {
            await page.EvaluateAsync("() => window.docfx.searchResultReady = false");
            await page.Locator("#search-query").FillAsync(query);
            await page.WaitForFunctionAsync("() => window.docfx.searchResultReady");
            var found = await page.Locator("#search-results .item-href").AllInnerTextsAsync();
            Assert.That(found.Take(5), Has.Some.Contain(expected), query);
        }

        await page.Locator("#search-query").FillAsync("");
    }

    private static async Task SearchAsync(IPage page, string word, string expected)
    {
        await page.Locator("#search-query").FillAsync(word);
        var result = page.Locator($"#search-results a[href*='{expected}']");
        await result.WaitForAsync();
        await page.PictureAsync($"site-search-{word}");

        // A click would open another tab.
        await page.GotoAsync(await result.EvaluateAsync<string>("link => link.href"));
        await page.ReadAsync("article", word);
    }

    private IEnumerable<string> MissingTargets() =>
        from file in Directory.EnumerateFiles(Site, "*.html", SearchOption.AllDirectories)
        from link in Regex.Matches(File.ReadAllText(file), """<(?:a|img) [^>]*?(?:href|src)="([^":#]+)["#]""")
        where !File.Exists(Path.Combine(Path.GetDirectoryName(file)!, link.Groups[1].Value))
        select $"{file}: {link.Groups[1]}";
}
