using System.Diagnostics;
using System.Text.RegularExpressions;
using Version = System.Version;

namespace SwarmNet.Features.Builds;

/// <summary>Checks that the host has a buildah that can be used.</summary>
internal static partial class BuildahVersion
{
    private static readonly Version s_oldest = new(1, 28);
    private static volatile Known? s_known;

    /// <exception cref="ApiException">buildah is missing, broken or too old.</exception>
    public static async Task<Version> ReadAsync(CancellationToken cancellationToken)
    {
        var path = Buildah.Find();
        var file = (path, File.GetLastWriteTimeUtc(File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path));
        if (s_known is { } known && known.File == file)
        {
            return known.Version;
        }

        var start = new ProcessStartInfo(path, ["--version"]) { RedirectStandardOutput = true };
        await using var program = ChildProgram.Start(start, reason => new ApiException(501, reason));
        var text = await program.Output.ReadLineAsync(cancellationToken);
        var version = Parse(text + (await program.EndAsync(cancellationToken)).Errors.Text);
        s_known = new(file, version);
        return version;
    }

    public static Version Parse(string output)
    {
        if (!Version.TryParse(Number().Match(output).Value, out var version))
        {
            throw new ApiException(501, $"buildah on the daemon's host does not tell its version ({output}): install it again");
        }

        return version >= s_oldest ? version : throw new ApiException(
            501, $"building images needs buildah {s_oldest} or later, and the daemon's host has {version}: "
                + $"upgrade it, or {UnsupportedForm.UseBuildx}");
    }

    [GeneratedRegex(@"(?<=version )\d+\.\d+\.\d+")]
    private static partial Regex Number();

    private sealed record Known((string Path, DateTime Written) File, Version Version);
}
