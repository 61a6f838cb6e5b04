namespace SwarmNet.Agent.Tests.Network;

/// <summary>What needs a kernel with both IPsec and the fast path.</summary>
[Category("Long")]
public sealed class NewerKernelTests
{
    [Test]
    public void Encrypted_networks_stay_off_the_fast_path() =>
        GuestRun.AssertPassOnNewerKernel(nameof(EncryptedFastPathTests.Only_a_plain_network_takes_the_fast_path));
}
