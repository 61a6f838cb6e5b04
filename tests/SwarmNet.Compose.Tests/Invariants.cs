namespace SwarmNet.Compose.Tests;

/// <summary>What holds for every input; property tests and the fuzzer share it.</summary>
internal static class Invariants
{
    /// <summary>Throws when something does not hold. True when the input, a <see cref="Folder"/>, is a stack.</summary>
    public static bool Check(byte[] input)
    {
        _ = Try(() => Folder.Load(input, Folder.Empty with { SkipInterpolation = true }))?.ToYaml();
        if (Try(() => Folder.Load(input)) is not { } project)
        {
            return false;
        }

        _ = project.ToJson();
        var (yaml, stack) = (project.ToYaml(), Try(() => project.ToStack()));

        // Written out, what was just within the reader's bounds need not be any more.
        if (yaml.Length > 1 << 20 || stack?.Services.Sum(service => service.EndpointSpec!.Ports?.Count) > 10_000)
        {
            return false;
        }

        Same(yaml, ComposeProject.Parse(yaml, Folder.Empty).ToYaml(), "the project");

        // Labels of ours that a file sets itself may say what the options cannot.
        if (stack is null || yaml.Contains("swarmnet.", StringComparison.Ordinal))
        {
            return false;
        }

        var readAgain = ComposeProject.Parse(stack.ToYaml(), Folder.Empty).ToStack();
        DropOverriddenVariables(stack);
        Same(Meaning(stack), Meaning(readAgain), "the stack");
        return true;
    }

    /// <summary>A key that contains = can give a variable twice. The container gets the last value, and only that is written.</summary>
    private static void DropOverriddenVariables(StackSpec stack)
    {
        foreach (var container in stack.Services.Select(service => service.TaskTemplate!.ContainerSpec!))
        {
            container.Env = container.Env?.Reverse().DistinctBy(variable => variable.Split('=')[0]).Reverse().ToList();
        }
    }

    private static string Meaning(StackSpec stack) => Folder.Json(stack with { Secrets = [], Warnings = [], Binds = [] });

    private static T? Try<T>(Func<T> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (ComposeException)
        {
            return null;
        }
    }

    private static void Same(string before, string after, string what)
    {
        if (before != after)
        {
            var from = Math.Max(0, before.AsSpan().CommonPrefixLength(after) - 80);
            throw new InvalidOperationException($"Written and read again, {what} differs:\n{string.Concat(before.Skip(from).Take(200))}\n{string.Concat(after.Skip(from).Take(200))}");
        }
    }
}
