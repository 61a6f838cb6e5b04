using System.Text;
using SwarmNet.Compose;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.EngineApi;
using SwarmNet.Features.Builds;

namespace SwarmNet.Cli.Commands;

/// <summary>One image to build, for either builder.</summary>
internal sealed class BuildOrder
{
    public BuildOrder(StackBuild build, BuildFolder folder)
    {
        Build = build;
        Folder = folder;
        Outline = ReadOutline(this["platform"]);
    }

    public StackBuild Build { get; }

    public BuildFolder Folder { get; }

    /// <summary>What the Dockerfile says without its base images. Null if it cannot be read; the builder then reports why.</summary>
    public BuildPlan? Outline { get; }

    /// <summary>Whether it is built on another image of its stack, which no registry has.</summary>
    public bool NeedsLocalImages { get; set; }

    public IEnumerable<string> BaseImages => Outline?.ImageNames ?? [];

    /// <summary>The value of a parameter of <c>POST /build</c>; null if it is not given.</summary>
    public string? this[string parameter] => All(parameter).LastOrDefault();

    public IEnumerable<string> All(string parameter) =>
        Build.Parameters.Where(one => one.Key == parameter && one.Value.Length > 0).Select(one => one.Value);

    public bool IsSet(string parameter) => this[parameter] is "1" or "true";

    private BuildPlan? ReadOutline(string? platform)
    {
        try
        {
            var request = new BuildRequest
            {
                Target = this["target"] ?? "",
                Network = this["networkmode"] ?? "default",
                Platform = platform is null ? null : Platform.Parse(platform),
                Arguments = Build.Arguments.Select(one => one.Split('=', 2)).Where(pair => pair.Length == 2).GroupBy(pair => pair[0])
                    .ToDictionary(same => same.Key, same => same.Last()[1]),
                Secrets = [.. Build.Secrets.Keys],
                Contexts = Build.AdditionalContexts,
                HasSsh = Build.Ssh.Count > 0,
            };

            // An outline waits for nothing.
            return BuildPlan.MakeAsync(Encoding.UTF8.GetString(Folder.Content), request, resolve: null).GetAwaiter().GetResult();
        }
        catch (Exception error) when (error is ApiException or ImageException)
        {
            return null;
        }
    }
}
