using SwarmNet.Cli;

return await SwarmCli.RunAsync(args, () => SwarmCli.Root);
