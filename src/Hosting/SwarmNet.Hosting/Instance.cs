namespace SwarmNet.Hosting;

/// <summary>One server that was added to the host.</summary>
/// <param name="Name">Empty for the default one.</param>
/// <param name="Read">Reads its options from its section.</param>
internal sealed record Instance<TOptions>(string Name, Func<IServiceProvider, TOptions> Read);
