using System.Text;
using Docker.DotNet.Models;
using SwarmNet.Cli.Commands.Projects.Verbs;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Objects;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Tests.Projects;

/// <summary>What <c>swarm project</c> decides without a swarm.</summary>
public sealed class ProjectVerbTests
{
    private const string Shop = """
        name: shop
        services:
          db: {image: "db:${TAG:-1}", volumes: ["rows:/rows"]}
          web: {build: ., depends_on: [db]}
          tool: {image: tool, profiles: [tools]}
        volumes: {rows: , unused: }
        """;

    private static readonly string[] s_otherVerbs =
        "attach bridge commit create events export images kill pause port publish push scale stats top unpause volumes wait watch"
            .Split(' ');

    [TestCase("-f - config --services", "db web")]
    [TestCase("config -f - --services db", "db")]
    [TestCase("--profile tools -f- config --services", "db tool web")]
    [TestCase("-p blog --file=- config --images", "db:1 blog-web")]
    [TestCase("-f - config --volumes", "rows")]
    [TestCase("-f - config --networks", "default")]
    [TestCase("-f - config --profiles", "tools")]
    [TestCase("-f - config -q", "")]
    [TestCase("version", "Docker Compose version v5.5.1-swarmnet")]
    [TestCase("-f missing.yaml version --short", "5.5.1")]
    [TestCase("version -f json", """{"version":"v5.5.1"}""")]
    public void Flags_stand_before_or_after_the_verb(string words, string expected)
    {
        var result = Run($"project {words}");
        Assert.That((result.ExitCode, result.Out.ReplaceLineEndings(" ").Trim(), result.Error), Is.EqualTo((0, expected, "")));
    }

    [TestCase("", null)]
    [TestCase("a=n1 b=n1 new=", null)]
    [TestCase("a=n1,n2 b=n2", null)]
    [TestCase("a=n1 new= b=n2,n3", "apart: a on n1, b on n2 and n3. ")]
    public void A_command_whose_volumes_are_apart_is_warned_of(string homes, string? expected)
    {
        var volumes = homes.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(home => home.Split('='))
            .Select(home => (Name: home[0], Nodes: home[1].Split(',', StringSplitOptions.RemoveEmptyEntries)))
            .Select(home => new FoundVolume { Name = home.Name, Nodes = [.. home.Nodes] });
        var warning = ProjectRun.WarnOfMove([.. volumes]);
        Assert.That(warning, expected is null ? Is.Null : Does.Contain(expected));
    }

    [Test]
    public void The_printed_files_mean_the_same_again()
    {
        var first = Run("project -f - config").Out;
        Assert.That(first, Does.Contain("name: shop_rows"));
        Assert.That(Run("project -f - config", first).Out, Is.EqualTo(first));
        Assert.That(Run("project -f - config -q", "services: {a: {image: a, volumes: ['b:/b']}}").ExitCode, Is.EqualTo(1));
    }

    [TestCaseSource(nameof(s_otherVerbs))]
    [TestCase("up --watch")]
    [TestCase("up -dw")]
    [TestCase("--all-resources up")]
    [TestCase("--version up")]
    [TestCase("--dry-run down")]
    [TestCase("build -m 1g")]
    [TestCase("up -d --exit-code-from web")]
    [TestCase("-f - up --menu=false wbe")]
    public void What_cannot_be_done_gets_one_line_and_Composes_exit_code(string words)
    {
        var result = Run($"project {words}");
        Assert.That(result.ExitCode, Is.EqualTo(1));
        Assert.That(result.Error, Does.Match(@"\A[^\n]+: [^\n]+\n\z").And.Not.Contain("connect"));
    }

    [Test]
    public void The_released_up_keeps_its_exit_code_for_a_wrong_flag() =>
        Assert.That((Run("up --nothing").ExitCode, Run("up --watch").ExitCode, Run("project up --nothing").ExitCode), Is.EqualTo((125, 125, 1)));

    [Test]
    public void The_projects_names_complete_and_a_container_command_points_to_the_verb()
    {
        var file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, Shop);
            var cli = new Cli("swarm") { Environment = new Dictionary<string, string> { ["COMPOSE_FILE"] = file } };
            Assert.That(cli.Run(null, "__complete", "--", "project", "-p", "x", "logs", "-f", "w").Out, Is.EqualTo("web\n"));
            Assert.That(cli.Run(null, "ps", "web").Error, Does.EndWith("use `swarm project ps web`.\n"));
            Assert.That(cli.Run(null, "ps", "other").Error, Does.Not.Contain("swarm project"));
        }
        finally
        {
            File.Delete(file);
        }
    }

    [TestCase("", "started", "preparing", "Moving")]
    [TestCase("", "started", "starting", "Done")]
    [TestCase("", "started", "failed", "Done")]
    [TestCase("", "started", "shutdown", "Moving")]
    [TestCase("", "healthy", "starting", "Moving")]
    [TestCase("", "healthy", "unhealthy", "Failed")]
    [TestCase("", "healthy:optional", "failed", "Done")]
    [TestCase("", "completed", "running", "Moving")]
    [TestCase("", "completed", "complete", "Done")]
    [TestCase("", "completed", "failed", "Failed")]
    [TestCase("", "wait", "running", "Done")]
    [TestCase("", "wait", "failed", "Failed")]
    [TestCase("restart: always", "wait", "failed", "Moving")]
    [TestCase("deploy: {update_config: {monitor: 9s}}", "wait", "running", "Moving")]
    [TestCase("deploy: {update_config: {failure_action: rollback}}", "wait", "running", "Moving")]
    public void A_wait_ends_when_Composes_would(string options, string goal, string state, string expected)
    {
        var files = ComposeProject.Parse($"services: {{db: {{image: db, {options}}}}}");
        var wait = new ComposeWait(new(null!, "shop", files))
        {
            NeedsHealth = goal == "wait",
            Inspect = _ => Json.Parse($$"""{"Running": true, "Health": {"Status": "{{state}}"} }""").Read<State>(),
        };
        wait.AddConditions(goal == "wait" ? [] : ServiceDependency.Parse($"shop_db:{goal}"));
        var service = Json.Parse("""{"Spec": {"Name": "shop_db"}, "ServiceStatus": {"DesiredTasks": 1}}""").Read<EngineService>();
        var verdict = wait.Judge(new(Standing.Moving, ""), service, [TaskIn(state == "unhealthy" ? "starting" : state)], isChanged: true);
        Assert.That(verdict.Standing.ToString(), Is.EqualTo(expected));
    }

    [TestCase("ports: ['80:80']", "complete", false, 1)]
    [TestCase("ports: ['80:80']", "running", true, 0)]
    [TestCase("", "complete", false, 0)]
    [TestCase("", "complete", true, 1)]
    [TestCase("restart: 'no'", "failed", false, 1)]
    [TestCase("restart: 'no'", "rejected", false, 1)]
    public void A_server_or_a_failure_runs_again_and_a_setup_task_only_if_all_do(string options, string state, bool startsAll, int restarts)
    {
        var stack = ComposeProject.Parse($"name: shop\nservices: {{db: {{image: db, {options}}}}}").ToStack();
        stack.Services[0].TaskTemplate!.ForceUpdate = 0;
        new UpChanges("shop", [new("db", new() { Spec = new() { Name = "shop_db" } }, [TaskIn(state)])]) { StartsAll = startsAll }
            .Apply(stack);
        Assert.That(stack.Services[0].TaskTemplate!.ForceUpdate, Is.EqualTo(restarts));
    }

    [Test]
    public void Config_lists_each_variable_with_its_rule()
    {
        const string Files = "services: {db: {image: '${A:-${B?}}$$C', user: '$D${E:+x}', profiles: [off]}}";
        var rows = Run("project -p shop -f - config --variables", Files).Out.TrimEnd().Split('\n').Skip(1);
        Assert.That(
            rows.Select(row => string.Join(' ', row.Split(' ', StringSplitOptions.RemoveEmptyEntries))),
            Is.EqualTo(["A false ${B?}", "B true", "D false", "E false x"]));
    }

    [Test]
    public void A_hash_changes_only_with_its_service()
    {
        var (before, after) = (Run("project -f - config --hash *"), Run("project -f - config --hash db,web", Shop.Replace('1', '2')));
        Assert.That(after.Out.Split('\n').Except(before.Out.Split('\n')).Single(), Does.Match("^db [0-9a-f]{64}$"));
    }

    [Test]
    public void A_build_for_a_platform_that_it_does_not_list_is_refused()
    {
        var result = Run("project -p shop -f - build", "services: {db: {platform: linux/arm64, build: {platforms: [linux/amd64]}}}");
        Assert.That(result.Error, Does.Contain("build.platforms lacks"));
    }

    [Test]
    public void A_log_gets_only_outcomes_and_long_waits()
    {
        var log = new OutcomeLog(["web"]);
        (int Second, string Text)[] states = [(0, "new"), (1, "preparing"), (10, "preparing"), (11, "starting"), (12, "up"), (13, "up")];
        var shown = states.Where(one =>
            log.Takes("web", new(one.Text == "up" ? Standing.Done : Standing.Moving, one.Text), TimeSpan.FromSeconds(one.Second)));
        Assert.That(shown.Select(one => one.Second).ToList(), Is.EqualTo([10, 12]));
        Assert.That(log.Takes("unchanged", new(Standing.Done, "up"), TimeSpan.Zero), Is.False);
    }

    [Test]
    public void Json_doubles_only_the_dollar_signs_that_are_no_variables([Values("", " --no-interpolate")] string flag) => Assert.That(
        Run($"project -p shop -f - config --format json{flag}", "services: {a: {image: a, user: a$$b}}").Out, Does.Contain("\"a$$b\""));

    [Test]
    public void Docker_without_the_plugin_points_to_the_verbs() => Assert.That(DockerCli.Hint("compose"), Does.Contain("swarm project"));

    [TestCase("", false)]
    [TestCase("running:running", false)]
    [TestCase("running:shutdown", false)]
    [TestCase("failed:shutdown ready:ready", false)]
    [TestCase("complete:shutdown", true)]
    public void Rm_takes_only_a_service_that_has_ended(string states, bool expected)
    {
        var tasks = states.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split(':'))
            .Select(pair => Json.Parse($$"""{"Status": {"State": "{{pair[0]}}"}, "DesiredState": "{{pair[1]}}"}""").Read<TaskResponse>());
        Assert.That(ProjectRemove.IsRemovable(new("db", new(), [.. tasks])), Is.EqualTo(expected));
    }

    private static TaskResponse TaskIn(string state) => Json.Parse($$"""
        {"Slot": 1, "DesiredState": "running", "Status": {"State": "{{state}}", "Err": "{{(state == "failed" ? "task: non-zero exit" : "")}}",
            "ContainerStatus": {"PID": 7, "ExitCode": {{(state == "failed" ? 1 : 0)}} } } }
        """).Read<TaskResponse>();

    private static Cli.Result Run(string words, string input = Shop) =>
        new Cli("swarm") { Input = Encoding.UTF8.GetBytes(input) }.Run(null, words.Split(' '));
}
