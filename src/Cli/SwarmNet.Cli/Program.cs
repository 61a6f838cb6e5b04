using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Engine.Names;

// The process beside a container and the resolver, which this program is too: one file is all there is.
return ContainerShim.IsAsked(args) ? ContainerShim.Run(args) : ResolverProcess.IsAsked(args) ? ResolverProcess.Run(args) : await SwarmNet.Cli.SwarmCli.RunAsync(args);
