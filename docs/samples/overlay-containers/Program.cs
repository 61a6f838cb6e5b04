// Pulls an image and runs it on an overlay network of two hosts, without a daemon. Each host runs this as root, with crun or runc:
//
//   host1# overlay-containers /var/lib/demo 192.168.0.1=10.0.1.11 192.168.0.2=10.0.1.12 nginx
//   host2# overlay-containers /var/lib/demo 192.168.0.2=10.0.1.12 192.168.0.1=10.0.1.11 busybox wget -qO- 10.0.1.11
//
// Each pair is a host's address and its container's, and the first is this host's. The hosts need UDP port 4789, which is not encrypted.
// The mini-swarm sample adds discovery, names and a load balancer.
using System.Net;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Linux;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Networks;

[assembly: SupportedOSPlatform("linux")]

// A small process stands beside each container, and that is this program again.
if (ContainerShim.IsAsked(args))
{
    return ContainerShim.Run(args);
}

if (args is not [['/', ..] folder, var ownText, var peerText, var image, .. var command]
    || Parse(ownText) is not { } own || Parse(peerText) is not { } peer || !ImageReference.TryParse(image, out var reference, out _))
{
    Console.Error.WriteLine("usage: overlay-containers /FOLDER HOST-IP=IP PEER-HOST-IP=IP IMAGE [ARGUMENT...]   (each IP in 10.0.1.0/24)");
    return 2;
}

using var images = new ImageStore(folder);
await new ImagePuller(images, () => new RegistryOptions()).PullAsync(reference, null, null, _ => { }, default);

// The container's network namespace gets one end in the overlay. Each call adopts what an earlier run has left.
using var sandbox = NetworkNamespace.OpenOrCreate(Path.Combine(folder, "netns", "container"));
using var overlay = OverlayNetwork.Open(new()
{
    Id = "demo",
    Vni = 4097,
    Subnet = IPv4Prefix.Parse("10.0.1.0/24"),
    Gateway = IPAddress.Parse("10.0.1.1"),
    LocalVtep = own.Host,
    NamespacePath = Path.Combine(folder, "netns", "overlay"),
});
overlay.AttachEndpoint(sandbox, "eth0", own.Address);
overlay.SetPeers([new OverlayPeer(peer.Address, peer.Host)]);

// A container with an owner gets its network from the program, and not from the engine.
await using var engine = new ContainerEngine(new() { StateFolder = folder, RunFolder = Path.Combine(folder, "run") }, images);
if (engine.OwnedBy("demo") is { } leftover)
{
    await engine.RemoveAsync(leftover.Id, force: true, default);
}

var container = await engine.CreateAsync(new() { Owner = "demo", Spec = new() { Image = image, Args = { command } } }, default);
await engine.ConnectAsync(container.Id, new Sandbox(sandbox.Path!, [own.Address], ResolvConf: ""), default);
await engine.StartAsync(container.Id, default);
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal =>
{
    signal.Cancel = true;
    _ = engine.StopAsync(container.Id, grace: null, default);
});
await foreach (var entry in engine.ReadLogAsync(container.Id, new() { Follow = true }, default))
{
    Console.Write(Encoding.UTF8.GetString(entry.Line.Span));
}

var exitCode = await engine.WaitAsync(container.Id, WaitCondition.NotRunning, default);
await engine.RemoveAsync(container.Id, force: true, default);
return exitCode;

static (IPAddress Host, IPAddress Address)? Parse(string pair) =>
    pair.Split('=') is [var host, var address] && IPAddress.TryParse(host, out var hostIp) && IPAddress.TryParse(address, out var ip)
        ? (hostIp, ip)
        : null;
