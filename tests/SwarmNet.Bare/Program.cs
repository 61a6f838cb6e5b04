using SwarmNet.Composed;
using SwarmNet.Daemon;
using SwarmNet.Daemon.Sockets;
using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Engine.Names;

// As the swarm program does, the daemon starts itself again as a shim, the resolver or the socket keeper.
if (args is not ["daemon", .. var arguments])
{
    return ContainerShim.IsAsked(args) ? ContainerShim.Run(args)
        : ResolverProcess.IsAsked(args) ? ResolverProcess.Run(args)
        : SocketKeeper.Run(args);
}

await SwarmDaemon.RunAsync(LabConfiguration.Parse(arguments));
return 0;
