namespace SwarmNet.Overlay.Acceleration;

/// <summary>The fast path relies on details of the kernel, so its tests also run on the kernels of Debian 12 (6.1) and 13 (6.12).</summary>
[Category("Long")]
public sealed class OtherKernelTests
{
    private const string Fixtures = @"\.(FastPath|FastPathGuard|FastPathVariant|PathComparison)Tests\.|\.FastMeshTests\.(?!A_reset)";
    private const string Modules = "br_netfilter tun";

    [Test]
    public void The_fast_path_passes_its_tests_on_the_older_kernel() => GuestRun.AssertPass(Fixtures, "--modules", Modules);

    /// <summary>Its verifier is the stricter one, and its fast path delivers through the ports' egress hooks.</summary>
    [Test]
    public void The_network_policy_holds_on_the_older_kernel() =>
        GuestRun.AssertPass(@"\.NetworkPolicyTests\(True\)\.(Audit|A_revoked|A_task_sends)", "--modules", Modules);

    [Test]
    public void The_fast_path_passes_its_tests_on_the_newer_kernel() =>
        GuestRun.AssertPass(Fixtures, "--modules", Modules, "--newer-kernel");
}
