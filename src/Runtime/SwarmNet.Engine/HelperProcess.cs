using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Engine.Names;

namespace SwarmNet.Engine;

/// <summary>The engine starts its user's program again as a shim or a resolver, which that program's first lines must handle.</summary>
internal static class HelperProcess
{
    private const int NotStarted = 125;

    /// <summary>
    /// Ends a helper that runs the user's main code instead, before it changes anything or starts itself again. The engine that has started
    /// it reports the message. An exception would not do, because that code may catch it and try again.
    /// </summary>
    public static void ExitIfUnhandled()
    {
        var arguments = Environment.GetCommandLineArgs()[1..];
        if (ContainerShim.IsAsked(arguments))
        {
            Exit(nameof(ContainerShim));
        }

        if (ResolverProcess.IsAsked(arguments))
        {
            Exit(nameof(ResolverProcess));
        }
    }

    private static void Exit(string helper)
    {
        Console.Error.WriteLine(
            $"SwarmNet.Engine starts this program as a helper. Begin it with: if ({helper}.IsAsked(args)) return {helper}.Run(args);");
        Environment.Exit(NotStarted);
    }
}
