using System.Collections.Concurrent;
using Microsoft.Playwright;

namespace SwarmNet.Perf.Page;

/// <summary>The <c>chromium</c> on the PATH, without a window.</summary>
public sealed class Chromium(IPlaywright playwright, IBrowser browser) : IAsyncDisposable
{
    private const int PatienceMilliseconds = 120_000;

    /// <summary>Of all pages: uncaught exceptions, and what their content security policy has refused.</summary>
    public ConcurrentQueue<string> Errors { get; } = new();

    public static async Task<Chromium> StartAsync()
    {
        var program = Environment.GetEnvironmentVariable("PATH")?.Split(':').Select(folder => Path.Combine(folder, "chromium")).FirstOrDefault(File.Exists)
            ?? throw new FileNotFoundException("chromium is not on the PATH: install the package of that name");
        var playwright = await Playwright.CreateAsync();
        Assertions.SetDefaultExpectTimeout(PatienceMilliseconds);
        return new Chromium(playwright, await playwright.Chromium.LaunchAsync(new() { ExecutablePath = program, Args = ["--disable-gpu", "--disable-quic"] }));
    }

    /// <summary>A page that shares neither storage nor cache with another.</summary>
    public async Task<IPage> OpenAsync(string address)
    {
        var page = await browser.NewPageAsync(new() { ViewportSize = new() { Width = 1280, Height = 720 }, IgnoreHTTPSErrors = true });
        page.SetDefaultTimeout(PatienceMilliseconds);
        page.PageError += (_, error) => Errors.Enqueue(error);
        page.Console += (_, message) =>
        {
            if (message.Type == "error" && !message.Text.StartsWith("Failed to load resource", StringComparison.Ordinal))
            {
                Errors.Enqueue(message.Text);
            }
        };
        await page.GotoAsync(address);
        return page;
    }

    /// <summary>Of each of its processes, by id.</summary>
    public async Task<Dictionary<int, double>> ProcessorSecondsAsync()
    {
        await using var session = await browser.NewBrowserCDPSessionAsync();
        return (await session.SendAsync("SystemInfo.getProcessInfo"))!.Value.GetProperty("processInfo").EnumerateArray()
            .ToDictionary(process => process.GetProperty("id").GetInt32(), process => process.GetProperty("cpuTime").GetDouble());
    }

    public async ValueTask DisposeAsync()
    {
        await browser.DisposeAsync();
        playwright.Dispose();
    }
}
