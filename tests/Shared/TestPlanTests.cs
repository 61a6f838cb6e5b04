using NUnit.Framework;

namespace SwarmNet.Testing;

/// <summary>Every test project checks its own lines in <c>tests/parts.txt</c> and <c>tests/lanes.txt</c>.</summary>
[Category("Slow")]
public sealed class TestPlanTests
{
    private static readonly string s_project = typeof(TestPlanTests).Assembly.GetName().Name!.Split('.')[1];

    private static string Folder => Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, "../../.."));

    [Test]
    public void Each_long_test_is_in_exactly_one_part()
    {
        var words =
            Rows("parts.txt").Where(row => row[1] == s_project).SelectMany(row => row[2..], (row, word) => (Part: row[0], word)).ToList();
        var tests = TestTree.NamesIn("Long").ToList();
        var misplaced = tests.Where(test => words.Where(one => Matches(test, one.word)).DistinctBy(one => one.Part).Count() != 1);
        var unused = words.Where(one => !tests.Exists(test => Matches(test, one.word)));
        Assert.Multiple(() =>
        {
            Assert.That(string.Join('\n', misplaced), Is.Empty, "tests/parts.txt has these tests in no part, or in several");
            Assert.That(unused, Is.Empty, "these words of tests/parts.txt match no long test");
        });
    }

    [Test]
    public void The_project_is_in_one_lane() =>
        Assert.That(Rows("lanes.txt").Where(row => row[0] != "guest").SelectMany(row => row), Has.One.EqualTo(s_project));

    private static bool Matches(string test, string word) =>
        word.Split('+').All(piece => test.Contains(piece, StringComparison.OrdinalIgnoreCase));

    private static IEnumerable<string[]> Rows(string file) => File.ReadLines(Path.Combine(Folder, "..", file))
        .Where(line => line is not ("" or ['#', ..])).Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
}
