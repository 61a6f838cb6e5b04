using NUnit.Framework;

namespace SwarmNet.Testing;

/// <summary>Stands for all tests of a project that cannot run on this system.</summary>
public sealed class NeedsLinux
{
    [Test]
    public void These_tests_need_Linux() => Assert.Ignore($"{typeof(NeedsLinux).Assembly.GetName().Name} needs Linux.");

    // The test SDK makes each project a program, and never starts it.
    private static int Main() => 0;
}
