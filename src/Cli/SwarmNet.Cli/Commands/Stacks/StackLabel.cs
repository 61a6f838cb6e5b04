using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>The label that makes services, networks, secrets and configs a stack: the engine knows no more of stacks.</summary>
internal static class StackLabel
{
    public static string Checked(string stack) =>
        stack.All(c => char.IsWhiteSpace(c) || c is '"' or '\'') ? throw new CliException($"invalid stack name: {GoText.Quote(stack)}") : stack;

    public static Filters InStack(this Filters filters, string stack) => filters.Add("label", $"{StackLabels.Namespace}={Checked(stack)}");

    /// <summary>The stack's objects under a path such as <c>/services</c>.</summary>
    public static List<T> InStack<T>(this EngineClient client, string path, string stack) =>
        client.GetAll<T>(new Filters().InStack(stack).AppendTo(path));

    public static List<EngineService> ServicesIn(this EngineClient client, string stack) =>
        client.InStack<EngineService>("/services", stack);

    public static List<TaskResponse> TasksIn(this EngineClient client, string stack) => client.InStack<TaskResponse>("/tasks", stack);

    public static List<TaskResponse> TasksOf(this EngineClient client, string service) =>
        client.GetAll<TaskResponse>(new Filters().Add("service", service).AppendTo("/tasks"));
}
