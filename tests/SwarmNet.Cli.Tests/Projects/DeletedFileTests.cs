using SwarmNet.Linux;

namespace SwarmNet.Cli.Tests.Projects;

/// <summary>Which checkout may remove an ignored file from a read-only path.</summary>
public sealed class DeletedFileTests
{
    private const string Yaml = "services: {web: {image: web, volumes: ['./conf:/conf:ro']}}";

    [TestCase(false, Description = "The checkout that has deployed it deletes it.")]
    [TestCase(true, Description = "A fresh clone never had it, however often it deploys.")]
    public void Only_the_checkout_that_had_it_removes_it(bool isClone)
    {
        var folder = Directory.CreateTempSubdirectory("swarmnet-deleted-").FullName;
        try
        {
            using var swarm = new SimSwarm(folder);
            var checkout = new SimCheckout(folder, usesRealGit: false);
            checkout.Write("conf/site", "1");
            checkout.Index.Add("conf/site");
            checkout.Write("conf/key", "2");
            Up();
            if (isClone)
            {
                checkout.Clone(umask: 0b000_010_010, hasGit: true);
                Up();
            }
            else
            {
                checkout.Remove("conf/key");
            }

            var notes = Up().Plan.Notes;
            Assert.That(isClone ? notes.Kept : notes.Removed, Is.EqualTo(["./conf/key"]));
            Assert.That(isClone ? notes.Removed : notes.Kept, Is.Empty);

            SimUp Up()
            {
                var up = SimUp.Of(swarm, Yaml, checkout.Folder, checkout.Commit(), new());
                swarm.Send(up.Plan);
                swarm.Deploy(up.Plan, up.Record, up.Specs);
                swarm.Conclude(Protocol.DeploymentRecord.Types.Outcome.Succeeded);
                return up;
            }
        }
        finally
        {
            FileTree.Remove(folder);
        }
    }
}
