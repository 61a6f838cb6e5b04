using NUnit.Framework;

namespace SwarmNet.Testing;

/// <summary>The program beside each container of a test.</summary>
internal static class TestShim
{
    /// <summary>The native file that <c>SWARMNET_SHIM</c> names, once <c>test.sh</c> has made it; else one for the runtime, which in the guest takes seconds for each container.</summary>
    public static string Program => Environment.GetEnvironmentVariable("SWARMNET_SHIM") is { } native && File.Exists(native)
        ? native
        : Path.Combine(TestContext.CurrentContext.TestDirectory, "SwarmNet.Engine.Shim");
}
