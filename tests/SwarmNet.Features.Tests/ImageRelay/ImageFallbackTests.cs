using System.Reflection;
using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Tests;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.ImageRelay;

/// <summary>When a node that lacks an image asks the other nodes, by what its registry has answered.</summary>
[Category("Kernel")]
public sealed class ImageFallbackTests
{
    private static readonly string s_digest = "sha256:" + new string('a', 64);

    [TestCase("tag", ImageError.NotFound, "rejected")]
    [TestCase("tag", ImageError.Refused, "taken")]
    [TestCase("tag", ImageError.Invalid, "taken")]
    [TestCase("tag", ImageError.NoSpace, "rejected")]
    [TestCase("digest", ImageError.Unreachable, "taken")]
    [TestCase("digest", ImageError.NotFound, "taken with a warning")]
    [TestCase("content", ImageError.NotFound, "taken")]
    public async Task Only_a_registry_that_has_no_such_tag_is_final(string pin, ImageError answer, string outcome)
    {
        using var folder = new TemporaryFolder();
        var (problems, engine) = (new NodeProblems(), DispatchProxy.Create<IOwnedContainers, FailingEngine>());
        ((FailingEngine)engine).Answer = answer;
        var options = new ContainerExecutorOptions
        {
            RunFolder = folder.Path,
            Problems = problems,
            ImageFallback = (_, _) => Task.FromResult("taken"),
        };
        await using var executor = new ContainerExecutor(options, engine, network: null!);
        var task = new SwarmTask { Id = "t", Spec = new() { Container = new() { Image = pin == "tag" ? "web:1" : $"web:1@{s_digest}" } } };
        if (pin == "content")
        {
            task.Spec.Container.Labels["swarmnet.local-image"] = $"{s_digest},1";
        }

        string result;
        try
        {
            result = await executor.ImageAsync(task, default) + (problems.Current is [{ IsWarning: true }] ? " with a warning" : "");
        }
        catch (TaskException)
        {
            result = "rejected";
        }

        executor.ForgetImage(task.Id);
        Assert.That((result, problems.Current.Count), Is.EqualTo((outcome, 0)));
        Assert.That(((FailingEngine)engine).Policy, Is.EqualTo(pin == "content" ? PullPolicy.Never : PullPolicy.Default));
    }

    /// <summary>An engine of which only <see cref="IOwnedContainers.EnsureImageAsync"/> is called.</summary>
    public class FailingEngine : DispatchProxy
    {
        public ImageError Answer { get; set; }

        public PullPolicy Policy { get; private set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            Policy = args!.OfType<PullPolicy>().Single();
            return Task.FromException<string>(new ImageException(Answer, "no"));
        }
    }
}
