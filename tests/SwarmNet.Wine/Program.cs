using SwarmNet.Wine;

return Path.GetFileNameWithoutExtension(Environment.ProcessPath) is ("git" or "ssh") and var program
    ? Relay.Run(program, args)
    : QuickTests.Run(args[0], args[1], args.ElementAtOrDefault(2) ?? "");
