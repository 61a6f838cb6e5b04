using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Engine.Images;

namespace SwarmNet.Features.Builds;

/// <summary>The configuration of a built image: the plan's settings, the base image's layers, and those that buildah added.</summary>
internal static class BuiltConfig
{
    public static string KeyOf(BuildPlan plan) =>
        ContextFiles.Hash(JsonSerializer.Serialize(Settings(plan), ImageJson.Plain.ImageConfigFile));

    /// <param name="plan">What was built.</param>
    /// <param name="dockerfile">Tells which instructions made layers.</param>
    /// <param name="built">The configuration of buildah's result.</param>
    public static ImageConfigFile Of(BuildPlan plan, PlainDockerfile dockerfile, ImageConfigFile built)
    {
        var target = plan.Stages[^1];
        var parent = target.Image?.Config ?? new();
        var added = built.RootFs.DiffIds.Skip(BuildahImages.StandInLayers(target.Image)).ToList();
        var lines = dockerfile.Stages.SelectMany(stage => stage.Skip(1)).ToLookup(line => line.Origin);
        var history = parent.History?.ToList() ?? [.. parent.RootFs.DiffIds.Select(_ => Entry("", hasLayer: true))];
        var unexplained = added.Count;
        foreach (var instruction in StepsOf(target).Select(step => step.Instruction))
        {
            var layers = Math.Min(lines[instruction].Count(), unexplained);
            unexplained -= layers;
            history.AddRange(Enumerable.Repeat(Entry(instruction + instruction.DocumentLines, layers > 0), Math.Max(layers, 1)));
        }

        history.AddRange(Enumerable.Repeat(Entry("", hasLayer: true), unexplained));
        return Settings(plan) with
        {
            Created = built.Created,
            RootFs = new() { DiffIds = [.. parent.RootFs.DiffIds, .. added] },
            History = history,
        };

        JsonElement Entry(string text, bool hasLayer) => JsonElement.Parse(
            new JsonObject { ["created"] = built.Created, ["created_by"] = text, ["empty_layer"] = !hasLayer }.ToJsonString());
    }

    /// <summary>The base image, if the plan changes nothing of it.</summary>
    public static ImageRecord? UnchangedBase(BuildPlan plan) =>
        plan.Request.Labels.Count == 0 && !StepsOf(plan.Stages[^1]).Any() ? plan.Stages[^1].Image : null;

    private static IEnumerable<BuildStep> StepsOf(BuildStage? stage) => stage is null ? [] : StepsOf(stage.Parent).Concat(stage.Steps);

    private static ImageConfigFile Settings(BuildPlan plan)
    {
        var target = plan.Stages[^1];
        var platform = plan.Request.Platform ?? target.Platform;
        var labels = plan.Request.Labels.OrderBy(label => label.Key, StringComparer.Ordinal);
        return new ImageConfigFile
        {
            Os = platform.Os,
            Architecture = platform.Architecture,
            Variant = platform.Variant,
            Author = target.Author,
            Config = target.Config with { Labels = ImageChanges.With(target.Config.Labels, labels) },
        };
    }
}
