#pragma warning disable CS0618
using SwarmNet.Overlay;
using Old = SwarmNet.Overlay.WireGuard;

namespace SwarmNet.WireGuard;

/// <summary>A program written when the mesh was part of SwarmNet.Overlay.</summary>
[Category("Kernel")]
public sealed class ObsoleteMeshTests
{
    [Test]
    public async Task The_old_types_connect_to_the_new_ones_and_throw_the_old_exception()
    {
        await using var lab = new NatLab(1, 2);
        await lab.CloseAsync(1);
        var options = new Old.PeerMeshOptions
        {
            Namespace = lab.Net["h1"],
            LinkName = lab.OptionsOf(1).LinkName,
            Ports = [.. lab.OptionsOf(1).Ports.Select(static p => new Old.TunneledPort(p.Protocol, p.Port, p.Local, p.Announced))],
        };
        await using var mesh = Old.PeerMesh.Open(options);
        mesh.Apply(new Old.PeerMeshPlan
        {
            Number = 1,
            PrivateKey = lab.Keys[1],
            Members =
            [
                .. lab.PlanOf(1).Members.Select(static member => new Old.PeerMeshMember
                {
                    Number = member.Number, Key = member.Key, Addresses = member.Addresses, Endpoints = member.Endpoints,
                }),
            ],
        });
        lab.ApplyAll();
        await lab.UntilAsync(() => mesh.GetPaths() is [{ Number: 2, IsUp: true }], "the path is up");
        Assert.That(await lab.AskAsync(2, 1), Does.StartWith("h1"));
        Assert.That(() => Old.PeerMesh.Open(options), Throws.TypeOf<OverlayException>());
    }
}
