// A multi-host network for Podman and other CNI runtimes; see README.md. One program is both the plugin and the agent that it calls.
using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using SwarmNet.Overlay;

[assembly: SupportedOSPlatform("linux")]

if (Environment.GetEnvironmentVariable("CNI_COMMAND") is { } command)
{
    return await Plugin.RunAsync(command);
}

if (args is not [var folder, var hostText, var prefixText, .. var seeds]
    || !IPAddress.TryParse(hostText, out var host) || host.AddressFamily != AddressFamily.InterNetwork
    || Hosts.ParsePrefix(prefixText) is not { } prefix)
{
    Console.Error.WriteLine($"usage: swarmnet-cni FOLDER HOST-IP PREFIX [SEED...]   (PREFIX: a /20 to /28 of {Agent.Subnet})");
    return 2;
}

try
{
    await Agent.RunAsync(folder, host, prefix, seeds);
    return 0;
}
catch (Exception error) when (error is OverlayException or IOException or ArgumentException or SwarmNet.Gossip.GossipException)
{
    Console.Error.WriteLine(error.Message);
    return 1;
}
