using Microsoft.Playwright;

namespace SwarmNet.Cluster.Tests;

/// <summary>What a person does with the page. Each step waits for what it needs.</summary>
internal static class PageSteps
{
    public static Task FollowAsync(this IPage page, string area, string text) => page.Locator($"{area} a", new() { HasText = text }).First.ClickAsync();

    public static Task PushAsync(this IPage page, string button) => page.Locator("button", new() { HasText = button }).ClickAsync();

    public static Task ReadAsync(this IPage page, string area, string text) => Assertions.Expect(page.Locator($"{area}:visible")).ToContainTextAsync(text);

    public static Task CountAsync(this IPage page, string selector, int count) => Assertions.Expect(page.Locator(selector)).ToHaveCountAsync(count);

    /// <summary>Saves a screenshot where <c>SWARMNET_PICTURES</c> names a folder.</summary>
    public static async Task PictureAsync(this IPage page, string name)
    {
        if (Environment.GetEnvironmentVariable("SWARMNET_PICTURES") is { Length: > 0 } folder)
        {
            // To hide the caret Playwright adds a style, which the page's policy refuses.
            await page.ScreenshotAsync(new() { Path = Path.Combine(folder, $"page-{name}.png"), Caret = ScreenshotCaret.Initial });
        }
    }
}
