using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using NUnit.Framework;

namespace SwarmNet.Testing;

/// <summary>
/// Seeds of randomised tests. By default they follow from the test's name, so that every run of a commit tries the same cases.
/// <c>SWARMNET_SEED</c> is one seed for every draw (a number), or another series of seeds (<c>series-N</c>, or <c>random</c> for a new
/// one).
/// </summary>
internal static class TestSeed
{
    private const string Variable = "SWARMNET_SEED";
    private const string SeriesPrefix = "series-";
    private const int Limit = 1 << 30;

    private static readonly ConcurrentDictionary<string, int> _drawn = new();

    private static readonly string _asked = Environment.GetEnvironmentVariable(Variable) switch
    {
        "random" => $"{SeriesPrefix}{Random.Shared.Next()}",
        var given => given ?? "",
    };

    /// <summary>Whether simulations play only a tenth of their seeds, which need not reach every rare event.</summary>
    public static bool IsQuick { get; } = Environment.GetEnvironmentVariable("SWARMNET_QUICK") == "1";

    /// <summary>The next seed of the running test, in [0, 2^30); written to the test's output.</summary>
    /// <exception cref="FormatException">The variable has another form.</exception>
    public static int Next()
    {
        if (int.TryParse(_asked, out var given) && given is >= 0 and < Limit)
        {
            return given;
        }

        if (_asked.Length > 0 && !_asked.StartsWith(SeriesPrefix, StringComparison.Ordinal))
        {
            throw new FormatException($"{Variable} is \"{_asked}\". Use \"random\", \"series-N\" or a whole number from 0 to {Limit - 1}.");
        }

        var seed = FromName(_asked + TestContext.CurrentContext.Test.FullName);
        TestContext.Out.WriteLine(_asked.Length == 0 ? $"seed {seed}" : $"seed {seed} (to play it again: {Variable}={_asked})");
        return seed;
    }

    /// <summary>A test's fixed seed, unless the run asks for other seeds.</summary>
    public static int Or(int usual) => _asked.Length == 0 ? usual : Next();

    /// <summary>How many seeds a simulation plays: what its variable says, or the usual number, or in a quick run a tenth.</summary>
    public static int Count(int usual, string? variable = null) => CountOf(usual, variable, IsQuick);

    /// <summary>The same for the costliest simulations, of which only the long tests play more than a tenth.</summary>
    public static int LongCount(int usual, string variable) =>
        CountOf(usual, variable, isSample: Environment.GetEnvironmentVariable("SWARMNET_LONG") != "1");

    private static int CountOf(int usual, string? variable, bool isSample)
    {
        if (variable is not null && Environment.GetEnvironmentVariable(variable) is { Length: > 0 } given)
        {
            return int.Parse(given, CultureInfo.InvariantCulture);
        }

        return isSample ? (usual + 9) / 10 : usual;
    }

    private static int FromName(string test)
    {
        var draw = _drawn.AddOrUpdate(test, 0, (_, last) => last + 1);
        return BitConverter.ToInt32(SHA256.HashData(Encoding.UTF8.GetBytes($"{test} {draw}"))) & (Limit - 1);
    }
}
