using System.Reflection;
using SwarmNet.Composed;
using SwarmNet.Daemon;

// The lab, the shim and the resolver are the product's. They start this program again, because it is the one that runs.
if (args is not ["daemon", .. var arguments])
{
    return (int)Assembly.Load("swarm").EntryPoint!.Invoke(null, [args])!;
}

var flags = arguments.Chunk(2).ToDictionary(pair => pair[0].TrimStart('-'), pair => pair[1]);
var settings = DaemonSetting.All.Where(setting => flags.ContainsKey(setting.Flag))
    .ToDictionary(setting => setting, IReadOnlyList<string> (setting) => [flags[setting.Flag]]);

// The lab's name, which is a part of its folders, chooses the list.
var hasGreeting = flags["data-root"].Contains("-greeting/", StringComparison.Ordinal);
await SwarmDaemon.RunAsync(
    new DaemonConfiguration(flags["config-file"], settings),
    hasGreeting ? [.. FeatureList.All, new(new GreetingFeature(), GreetingFeature.Routes)] : []);
return 0;
