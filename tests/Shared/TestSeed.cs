using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using NUnit.Framework;

namespace SwarmNet.Testing;

/// <summary>
/// Seeds of randomised tests. By default they follow from the test's name, so that every run of a commit tries the same cases.
/// The environment variable <c>SWARMNET_SEED</c> asks for new seeds (<c>random</c>) or repeats a printed one.
/// </summary>
internal static class TestSeed
{
    private const string Variable = "SWARMNET_SEED";
    private const int Limit = 1 << 30;

    private static readonly ConcurrentDictionary<string, int> _drawn = new();

    /// <summary>The next seed of the running test, in [0, 2^30); written to the test's output.</summary>
    /// <exception cref="FormatException">The variable is set, but neither to such a number nor to <c>random</c>.</exception>
    public static int Next()
    {
        var seed = Environment.GetEnvironmentVariable(Variable) switch
        {
            null or "" => FromName(TestContext.CurrentContext.Test.FullName),
            "random" => Random.Shared.Next(Limit),
            var given when int.TryParse(given, out var number) && number is >= 0 and < Limit => number,
            var given => throw new FormatException($"{Variable} is \"{given}\". Use \"random\" or a whole number from 0 to {Limit - 1}."),
        };
        TestContext.Out.WriteLine($"seed {seed} (to play it again: {Variable}={seed})");
        return seed;
    }

    private static int FromName(string test)
    {
        var draw = _drawn.AddOrUpdate(test, 0, (_, last) => last + 1);
        return BitConverter.ToInt32(SHA256.HashData(Encoding.UTF8.GetBytes($"{test} {draw}"))) & (Limit - 1);
    }
}
