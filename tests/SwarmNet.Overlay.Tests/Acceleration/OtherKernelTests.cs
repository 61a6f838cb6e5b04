namespace SwarmNet.Overlay.Acceleration;

/// <summary>The fast path relies on details of the kernel, so its tests also run on the kernels of Debian 12 (6.1) and 13 (6.12).</summary>
[Category("Long")]
public sealed class OtherKernelTests
{
    private const string Fixtures = @"\.(FastPath|FastPathGuard|FastPathVariant|PathComparison)Tests\.|\.FastMeshTests\.(A_long|A_backend)";
    private const string Modules = "br_netfilter tun";

    [Test]
    public void The_fast_path_passes_its_tests_on_the_older_kernel() => GuestRun.AssertPass(Fixtures, "--modules", Modules);

    [Test]
    public void The_fast_path_passes_its_tests_on_the_newer_kernel() =>
        GuestRun.AssertPass(Fixtures, "--modules", Modules, "--newer-kernel");
}
