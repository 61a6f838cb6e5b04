using System.Reflection;
using SwarmNet.Composed;
using SwarmNet.Daemon;
using SwarmNet.Features;

// The lab, the shim and the resolver are the product's. They start this program again, because it is the one that runs.
if (args is not ["daemon", .. var arguments])
{
    return (int)Assembly.Load("swarm").EntryPoint!.Invoke(null, [args])!;
}

// The lab's name, which is a part of its folders, chooses the daemon. The bare one replaces this process.
if (!arguments.Any(argument => argument.Contains("-greeting/", StringComparison.Ordinal)))
{
    return BareDaemon.Exec(args);
}

await SwarmDaemon.RunAsync(LabConfiguration.Parse(arguments), [.. FeatureList.All, new(new GreetingFeature(), GreetingFeature.Routes)]);
return 0;
