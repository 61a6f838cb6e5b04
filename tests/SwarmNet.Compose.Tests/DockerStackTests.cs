using System.Text;
using static SwarmNet.Compose.Tests.Folder;

namespace SwarmNet.Compose.Tests;

/// <summary>Files that <c>docker stack deploy</c> runs, although they are sloppy or mean something else to Compose.</summary>
public class DockerStackTests
{
    /// <summary>What follows stands in line 4, column 5.</summary>
    private const string Web = "services:\n  web:\n    image: web\n    ";

    [TestCase("user: \"a\n  b\n    \"", "user: 'a b '")]
    [TestCase("user: 'it''s\nb'", "user: it's b")]
    [TestCase("user: \"a\\\nb\\'\"", "user: ab'")]
    [TestCase("user: \"a\"# it's", "user: a")]
    [TestCase("command: [a]#b", "command: [a]")]
    [TestCase("command: [a, -, b,-]", "command: [a, '-', b, '-']")]
    [TestCase("command: [\n\ta,\n\"b\nc\", -,\n]", "command: [a, b c, '-']")]
    [TestCase("user: |#a\n      \"b\"#c [-]\n      \td", "user: \"\\\"b\\\"#c [-]\\n\\td\\n\"")]
    [TestCase("user: a\n      \"b\"#c\n    command: [-]", "user: 'a \"b\"#c'\n    command: ['-']")]
    [TestCase("user: 'a'\n\t\n\t# b\n    tty: true", "user: a\n    tty: true")]
    [TestCase("deploy: {mode: '', endpoint_mode: '', labels: [a=b, '']}", "deploy: {labels: [a=b]}")]
    [TestCase("deploy: {resources: {limits: {cpus: $EMPTY, memory: $EMPTY}}}", "deploy: {resources: {limits: {}}}")]
    [TestCase("extra_hosts: [$EMPTY]", "extra_hosts: []")]
    public void A_lenient_form_means_the_same_as_the_strict_one(string lenient, string strict)
    {
        foreach (var newline in new[] { "\n", "\r\n" })
        {
            var project = Load((Web + lenient + "\n").Replace("\n", newline, StringComparison.Ordinal));
            Assert.That(project.ToYaml(), Is.EqualTo(Load(Web + strict).ToYaml()));
            Assert.That(project.Warnings, Is.Empty);
        }
    }

    [TestCase("ports: [{target: 1, mode: mesh}]", "ports: [{target: 1, mode: ingress}]", "\"mesh\" is unknown and counts as ingress")]
    [TestCase("ports: [{target: 1, protocol: http}]", "ports: [{target: 1, protocol: tcp}]", "counts as tcp")]
    [TestCase("extra_hosts: ['a:192.0.2.1', SYS_TIME]", "extra_hosts: ['a:192.0.2.1']", "extra_hosts.1 is ignored")]
    [TestCase("dns: [192.0.2.1, router, '']", "dns: 192.0.2.1", "\"router\" is not an IP address")]
    [TestCase("volumes: ['/a:/b:ro,fast']", "volumes: ['/a:/b:ro']", "the option \"fast\"")]
    [TestCase("environment: {A=b: }", "environment: {A: b}", "the variable A contains =")]
    [TestCase("user: a\n---\nservices: {web: {user: b}}", "user: b", "compose.yaml:6:1: the YAML documents")]
    [TestCase("env_file: e\n-- e\nA=x$$hunter #2", "environment: {A: x$$hunter}", "e:1:1: A differs from what docker stack sets")]
    [TestCase("env_file: e\n-- e\nA=x$hunter", "environment: {A: x}", "A differs")]
    [TestCase("env_file: e\n-- e\nA=\"hunter\nB=1", "environment: {A: '\"hunter', B: 1}", "A is taken as it is written")]
    [TestCase("env_file: e\n-- e\nA=${hunter!}", "environment: {A: '$${hunter!}'}", "A is taken as it is written")]
    public void A_sloppy_value_is_deployed_with_a_warning(string sloppy, string clean, string warning)
    {
        var stack = Load(Web + sloppy).ToStack();
        Assert.That(Json(stack.Services), Is.EqualTo(Json(Load(Web + clean).ToStack().Services)));
        Assert.That(stack.Warnings.Single().ToString(), Does.Contain(warning).And.Not.Contain("hunter"));
    }

    [Test]
    public void A_project_name_that_the_stack_name_replaces_is_a_warning_where_it_is_used()
    {
        var options = Empty with { Environment = name => name == "COMPOSE_PROJECT_NAME" ? "old" : null };
        Assert.That(Load(Web + "user: $COMPOSE_PROJECT_NAME", options).Warnings.Single().Message,
            Does.Contain("\"shop\"").And.Contain("\"old\""));
        Assert.That(Load(Web, options).Warnings, Is.Empty);
    }

    [TestCase("ports:\n\t- 80", "compose.yaml:5:1: this line is indented with a tab")]
    [TestCase("user: a\n  \ttty: true", "compose.yaml:5:3: this line is indented with a tab")]
    [TestCase("command: [-]\n    tty: maybe", "compose.yaml:5:10: ")]
    [TestCase("\n    user: Zoë", "compose.yaml:5:1: this line is not valid UTF-8")]
    [TestCase("env_file: e\n-- e\nA=1\nB=Zoë", "e:2:1: this line is not valid UTF-8")]
    public void An_error_names_its_line(string text, string expected) =>
        Assert.That(() => Load(Encoding.Latin1.GetBytes(Web + text)), Throws.TypeOf<ComposeException>().With.Message.StartWith(expected));
}
