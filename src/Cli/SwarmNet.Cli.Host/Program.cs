using SwarmNet.Cli;
using SwarmNet.Daemon.Sockets;
using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Engine.Names;

// No collector thread: it would stay in the namespaces of whichever thread happened to start it.
System.Runtime.GCSettings.LatencyMode = System.Runtime.GCLatencyMode.Batch;

// This program is also each container's shim, the resolver and the socket keeper: one file is all there is.
return ContainerShim.IsAsked(args) ? ContainerShim.Run(args)
    : ResolverProcess.IsAsked(args) ? ResolverProcess.Run(args)
    : SocketKeeper.IsAsked(args) ? SocketKeeper.Run(args)
    : await SwarmCli.RunAsync(args, () => HostCli.Root);
