using System.Reflection;
using System.Text.RegularExpressions;
using NUnit.Framework.Api;
using NUnit.Framework.Interfaces;
using NUnit.Framework.Internal;

namespace SwarmNet.Wine;

/// <summary>Runs the quick tests of an assembly that was built on Linux. Wine has no SDK for <c>dotnet test</c>.</summary>
internal sealed class QuickTests(Regex wanted, string[][] exceptions) : TestFilter, ITestListener
{
    private static readonly string[] s_slow = ["Long", "Kernel", "Peers", "Guest", "Slow"];

    // NUnit captures the console while tests run.
    private readonly TextWriter _output = Console.Out;
    private readonly HashSet<string> _excepted = [];

    /// <param name="assembly">The tests.</param>
    /// <param name="exceptionsFile">See <c>exceptions.txt</c>.</param>
    /// <param name="pattern">Selects tests by their full names.</param>
    public static int Run(string assembly, string exceptionsFile, string pattern)
    {
        var exceptions = File.ReadLines(exceptionsFile).Where(line => line is [not '#', ..]).Select(line => line.Split("  ", 2));
        var tests = new QuickTests(new(pattern), [.. exceptions]);
        assembly = Path.GetFullPath(assembly);
        Environment.CurrentDirectory = Path.GetDirectoryName(assembly)!;
        AppContext.SetData("APP_CONTEXT_BASE_DIRECTORY", Environment.CurrentDirectory + Path.DirectorySeparatorChar);

        var runner = new NUnitTestAssemblyRunner(new DefaultTestAssemblyBuilder());
        runner.Load(Assembly.LoadFrom(assembly), new Dictionary<string, object>());
        var result = runner.Run(tests, tests);
        tests._excepted.ToList().ForEach(tests._output.WriteLine);
        tests._output.WriteLine(
            $"{result.PassCount} passed, {result.FailCount} failed, {result.SkipCount} skipped, {tests._excepted.Count} excepted");
        return result.PassCount > 0 && result.ResultState.Status != TestStatus.Failed ? 0 : 1;
    }

    public override bool Match(ITest test)
    {
        if (test.IsSuite || IsSlow(test) || !wanted.IsMatch(test.FullName))
        {
            return false;
        }

        if (Array.Find(exceptions, exception => Regex.IsMatch(test.FullName, exception[0])) is not [_, var reason])
        {
            return true;
        }

        _excepted.Add($"Excepted: {test.FullName}: {reason.Trim()}");
        return false;
    }

    public override bool IsExplicitMatch(ITest test) => false;

    public override TNode AddToXml(TNode parentNode, bool recursive) => parentNode.AddElement("filter");

    public void TestFinished(ITestResult result)
    {
        if (result.ResultState is { Status: not TestStatus.Passed, Site: not (FailureSite.Child or FailureSite.Parent) })
        {
            _output.WriteLine($"{result.ResultState.Status}: {result.FullName}: {result.Message}\n{result.StackTrace}".TrimEnd());
        }
    }

    public void TestOutput(TestOutput output) => _output.Write(output.Text);

    public void SendMessage(TestMessage message) => _output.WriteLine(message.Message);

    public void TestStarted(ITest test)
    {
        // Only outcomes are printed.
    }

    private static bool IsSlow(ITest? test) =>
        test is not null && (s_slow.Any(test.Properties[PropertyNames.Category].Contains) || IsSlow(test.Parent));
}
