using NUnit.Framework.Interfaces;

namespace SwarmNet.Cluster.Tests;

/// <summary>
/// Appends the running tests to the file that <c>SWARMNET_PROGRESS</c> names, whenever they change. <c>test.sh</c> prints its last line
/// each minute, so that the log of a run that was cut off tells a slow machine from a test that hangs.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class ReportProgressAttribute : Attribute, ITestAction
{
    private static readonly List<ITest> s_running = [];
    private static int s_ended;

    public ActionTargets Targets => ActionTargets.Test;

    public void BeforeTest(ITest test)
    {
        lock (s_running)
        {
            s_running.Add(test);
            Report();
        }
    }

    public void AfterTest(ITest test)
    {
        lock (s_running)
        {
            s_running.Remove(test);
            s_ended++;
            Report();
        }
    }

    private static void Report()
    {
        if (Environment.GetEnvironmentVariable("SWARMNET_PROGRESS") is { Length: > 0 } file)
        {
            File.AppendAllText(file, $"{s_ended} ended; running: {string.Join(", ", s_running.Select(test => test.TypeInfo?.Name))}\n");
        }
    }
}
