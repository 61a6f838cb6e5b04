using SwarmNet.Engine.Names;

return ResolverProcess.IsAsked(args) ? ResolverProcess.Run(args) : SwarmNet.Engine.Containers.Shim.ContainerShim.Run(args);
