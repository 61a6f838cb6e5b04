namespace SwarmNet.Overlay.Acceleration;

/// <summary>The fast path relies on details of the kernel, so its tests also run on Linux 6.12, which Debian 13 has.</summary>
[Category("Long")]
public sealed class NewerKernelTests
{
    [Test]
    public void The_fast_path_passes_its_tests() => GuestRun.AssertPassOnNewerKernel(@"\.FastPathTests\.");

    [Test]
    public void The_fast_path_keeps_its_guards() => GuestRun.AssertPassOnNewerKernel(@"\.FastPathGuardTests\.");
}
