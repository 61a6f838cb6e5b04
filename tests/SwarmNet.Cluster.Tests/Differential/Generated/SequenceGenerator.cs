using System.Text.RegularExpressions;

namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>
/// Makes a sequence of steps from a seed. Each sequence favours two themes, so that related options meet far more often than by chance.
/// It guesses which names exist and does not know what succeeds: a refusal is compared like any other result.
/// </summary>
internal sealed partial class SequenceGenerator
{
    private const int Length = 12;
    private const int ThemeWeight = 4;

    private static readonly string[] s_themes =
        ["life", "life", "volumes", "volumes", "networks", "networks", "names", "images", "process", "terminal", "limits", "ports"];

    private static readonly string[] s_names = ["one", "two", "three"];

    private readonly Random _random;
    private readonly string[] _themes;
    private readonly List<string> _containers = [];
    private readonly List<string> _images = ["box", "full"];

    private SequenceGenerator(int seed)
    {
        // The first numbers of neighbouring seeds are related.
        _random = new Random(BitConverter.ToInt32(System.Security.Cryptography.SHA256.HashData(BitConverter.GetBytes(seed))));
        _themes = [Pick(s_themes), Pick(s_themes)];
    }

    public static IReadOnlyList<Step> Generate(int seed) => [.. new SequenceGenerator(seed).Steps()];

    [GeneratedRegex(@"\{(c|oldest|newest|new|v|n|i|t)\}")]
    private static partial Regex Placeholder();

    private IEnumerable<Step> Steps()
    {
        var weighted = Operation.All.Values.SelectMany(operation =>
            Enumerable.Repeat(operation, operation.Weight + (operation.Themes.Intersect(_themes).Any() ? ThemeWeight : 0))).ToList();

        // A restart of the daemons costs as much as several sequences, so it mostly comes after a policy that counts attempts.
        var (restartAt, likelihood) = (_random.Next(3, Length - 1), 0.01);
        for (var index = 0; index < Length; index++)
        {
            var operation = index == restartAt && Chance(likelihood) ? Operation.All["restart-daemon"]
                : _containers.Count == 0 || (index < 3 && Chance(0.5)) ? Operation.All[Chance(0.8) ? "run" : "create"]
                : Pick(weighted);
            var options = operation.Choices.Where(choice => Chance(LikelihoodOf(choice.Theme))).Select(choice => Pick(choice.Options))
                .Where(option => _containers.Count > 0 || !Placeholder().Matches(option).Any(IsContainer));
            var step = new Step(operation.Verb, Fill(operation.Target), [.. options.Select(Fill)]);
            Remember(step);
            likelihood = step.Options.Any(option => option.Contains("MaximumRetryCount", StringComparison.Ordinal)) ? 0.1 : likelihood;
            yield return step;
        }

        static bool IsContainer(Match placeholder) => placeholder.Value is "{c}" or "{oldest}" or "{newest}";
    }

    private double LikelihoodOf(string theme) => theme switch
    {
        "always" => 1,
        "any" => 0.6,
        _ => _themes.Contains(theme) ? 0.65 : 0.04,
    };

    private string Fill(string text) => Placeholder().Replace(text, match => match.Groups[1].Value switch
    {
        "c" => Pick(_containers),
        "oldest" => _containers[0],
        "newest" => _containers[^1],
        "new" => s_names.Except(_containers).FirstOrDefault() ?? Pick(s_names),
        "v" => Pick(["v1", "v1", "v2"]),
        "n" => Pick(["n1", "n1", "n1", "n2", "n2", "bridge", "bridge", "none"]),
        "i" => Pick(_images),
        _ => Pick(["t1", "t1", "t2"]),
    });

    private void Remember(Step step)
    {
        var query = System.Web.HttpUtility.ParseQueryString(step.Query);
        if (step.Verb is "run" or "create" && !_containers.Contains(step.Target))
        {
            _containers.Add(step.Target);
        }
        else if (step.Verb == "rm" && query["force"] is not null)
        {
            _containers.Remove(step.Target);
        }
        else if (query["name"] is { } name && !_containers.Contains(name))
        {
            _containers[_containers.IndexOf(step.Target)] = name;
        }
        else if (query["repo"] is { } tag)
        {
            _images.AddRange([tag, tag]);
        }
    }

    private bool Chance(double likelihood) => _random.NextDouble() < likelihood;

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];
}
