using System.Text.Json.Nodes;
using static SwarmNet.Compose.Tests.Folder;

namespace SwarmNet.Compose.Tests;

public class ReadingTests
{
    [TestCase("$SET/${SET}", "value/value")]
    [TestCase("$$SET $ 5$ $1", "$SET $ 5$ $1")]
    [TestCase("$DOLLAR", "$SET")]
    [TestCase("${SET:-d} ${EMPTY:-d} ${NONE:-d}", "value d d")]
    [TestCase("${SET-d} ${EMPTY-d} ${NONE-d}", "value  d")]
    [TestCase("${SET:+r} ${EMPTY:+r} ${NONE:+r}", "r  ")]
    [TestCase("${SET+r} ${EMPTY+r} ${NONE+r}", "r r ")]
    [TestCase("${SET:?e}${EMPTY?e}", "value")]
    [TestCase("${NONE:-${EMPTY:-${SET}}}!", "value!")]
    [TestCase("${SET:-${NONE:?not looked at}}", "value")]
    [TestCase("${SET:-{{.Task.Slot}}} ${NONE:-{{.Task.Slot}}}", "value {{.Task.Slot}}")]
    [TestCase("${NONE:-$2y$05$salt/$SET${NONE}}", "$2y$05$salt/value")]
    [TestCase("${NONE:-{}", "{")]
    [TestCase("${COMPOSE_PROJECT_NAME}", "shop")]
    public void Variables_are_interpolated(string text, string expected) => Assert.That((string?)Service($"user: '{text}'")["user"], Is.EqualTo(expected));

    [TestCase("ports: [22:22]", "[{'published':22,'target':22}]")]
    [TestCase("environment: {A: no, B: 1.10, C: 0440, D: 1e3, E: ~, SET: , $SET: ''}", "{'$SET':'','A':'no','B':'1.10','C':'0440','D':'1e3','E':null,'SET':'value'}")]
    [TestCase("restart: no", "'no'")]
    [TestCase("init: Off", "false")]
    [TestCase("scale: '${NONE:-1_0}'", "10")]
    [TestCase("command: \"a 'b c' \\\\\\n d#e # f\\ng\"", "['a','b c','d#e','g']")]
    [TestCase("x-own: {a: [1, '1', $SET]}", "{'a':[1,'1','value']}")]
    public void The_option_says_what_a_value_is(string option, string expected) => Assert.That(Show(Service(option).AsObject().Single().Value), Is.EqualTo(expected));

    [Test]
    public void Modes_have_many_spellings([Values("0440", "0o440", "288", "'440'", "'0440'", "0x120")] string mode) =>
        Assert.That((string?)Service($"secrets: [{{source: s, mode: {mode}}}]")["secrets"]![0]!["mode"], Is.EqualTo("0440"));

    [Test]
    public void Own_keys_win_over_merged_ones_and_the_first_of_those() => Assert.That(
        Show(Service("x-a: &a {A: a, B: a}, x-b: &b {B: b, C: b}, labels: {A: own, <<: [*a, *b]}")["labels"]), Is.EqualTo("{'A':'own','B':'a','C':'b'}"));

    [TestCase("command: [a, b]", "command: c", "{'command':['c']}")]
    [TestCase("command: [a, b]", "command: null", "{}")]
    [TestCase("healthcheck: {test: [CMD, a], retries: 1}", "healthcheck: {test: b}", "{'healthcheck':{'retries':1,'test':['CMD-SHELL','b']}}")]
    [TestCase("dns: a", "dns: [b, a]", "{'dns':['a','b']}")]
    [TestCase("environment: [A=1, B=1, C=1]", "environment: {B: 2, C: !reset null}", "{'environment':{'A':'1','B':'2'}}")]
    [TestCase("labels: {A: 1}", "labels: !override {B: 2}", "{'labels':{'B':'2'}}")]
    [TestCase("volumes: ['a:/x:ro']", "volumes: ['b:/x']", "{'volumes':[{'source':'b','target':'/x','type':'volume'}]}")]
    [TestCase("secrets: [a]", "secrets: [{source: b, target: /run/secrets/a}]", "{'secrets':[{'source':'b','target':'/run/secrets/a'}]}")]
    [TestCase("ports: [80]", "ports: [80/tcp, 80/udp]", "{'ports':[{'protocol':'tcp','target':80},{'protocol':'udp','target':80}]}")]
    [TestCase("logging: {driver: a, options: {x: 1}}", "logging: {driver: b}", "{'logging':{'driver':'b'}}")]
    [TestCase("logging: {driver: a, options: {x: 1}}", "logging: {options: {z: 2}}", "{'logging':{'driver':'a','options':{'x':'1','z':'2'}}}")]
    [TestCase("networks: {a: {aliases: [x]}}", "networks: [a, b]", "{'networks':{'a':{'aliases':['x']},'b':{}}}")]
    public void Files_documents_and_extends_merge_alike(string under, string over, string expected)
    {
        Assert.That(Show(Service(under, $"\n-- override.yaml\nservices: {{a: {{{over}}}}}")), Is.EqualTo(expected));
        Assert.That(Show(Service(under, $"\n---\nservices: {{a: {{{over}}}}}")), Is.EqualTo(expected));
        Assert.That(Show(Service($"extends: b, {over}}}, b: {{{under}")), Is.EqualTo(expected));
    }

    [TestCase("A=b c  # note", "b c")]
    [TestCase("A=b#c", "b#c")]
    [TestCase("  export A = b\r\n", "b")]
    [TestCase("A: b=c", "b=c")]
    [TestCase("A=\"b # \\\"c\\\"\\n\\$SET $SET\" # note", "b # \"c\"\n$SET value")]
    [TestCase("A='$SET\\t\\'\nb'", "$SET\\t'\nb")]
    [TestCase("# note\n\nB=1\nA=${B}2", "12")]
    [TestCase("\uFEFFA=", "")]
    public void Env_files_have_Composes_dialect(string file, string expected) =>
        Assert.That((string?)Service("env_file: e", $"\n-- e\n{file}")["environment"]!["A"], Is.EqualTo(expected));

    [Test]
    public void Later_env_files_win_and_environment_over_them() => Assert.That(
        Show(Service("env_file: [e, {path: f, format: raw}], environment: [C=own]", "\n-- e\nA=e\nB=e\nSET\nNONE\n-- f\nB=$f #\nC=f")),
        Is.EqualTo("{'environment':{'A':'e','B':'$f #','C':'own','SET':'value'}}"));

    [Test]
    public void The_process_wins_over_env_files_and_given_ones_replace_the_default()
    {
        const string Text = "name: $SET-$A-$B\n-- .env\nSET=dot\nA=dot\nB=dot\n-- e\nA=e";
        Assert.That(Load(Text, Empty with { Name = null }).Name, Is.EqualTo("value-dot-dot"));
        var project = Load(Text, Empty with { Name = null, EnvFiles = ["e"] });
        Assert.That(project.Name, Is.EqualTo("value-e-"));
        Assert.That(project.Warnings.Single().ToString(), Is.EqualTo("compose.yaml:1:7: the variable B is not set and stands for nothing"));
    }

    [Test]
    public void Other_files_bring_their_own_folders_and_variables() => Assert.That(Show(Load(Corpus.Text("files")).ToJson()["services"]), Is.EqualTo(
        "{'db':{'image':'db:1-slim','volumes':[{'source':'/app/lib/db','target':'/db','type':'bind'}]},"
        + @"'web':{'build':{'context':'/app/lib'},'command':['run'],'environment':{'A':'a\t1','B':'b\n$c'},'image':'web:1','ports':[{'published':443,'target':443}],"
        + "'volumes':[{'source':'/app/lib/www','target':'/www','type':'bind'}]}}"));

    [TestCase("", "a b")]
    [TestCase("q", "a c")]
    [TestCase("*", "a b c")]
    public void Profiles_choose_services(string profile, string expected) => Assert.That(
        Load("services: {a: {}, b: {profiles: [p]}, c: {profiles: [q, r]}}\n-- .env\nCOMPOSE_PROFILES=p", Empty with { Profiles = profile == "" ? [] : [profile] })
            .ToJson()["services"]!.AsObject().Select(service => service.Key),
        Is.EqualTo(expected.Split(' ')));

    [Test]
    public void A_service_that_is_left_out_needs_no_files() =>
        Assert.That(Load("services: {b: {profiles: [p], env_file: none, secrets: [s]}}\nsecrets: {s: {file: none}}").ToStack().Secrets, Is.Empty);

    [Test]
    public void What_is_printed_without_interpolation_means_the_same_later()
    {
        const string Text = "services: {a: {scale: '${N:-2}', ports: ['${P:-80}:80'], volumes: [$HOME:/h], labels: [$SET=$$x], command: echo $SET}}";
        var printed = Load(Text, Empty with { SkipInterpolation = true }).ToYaml();
        Assert.That(printed, Does.Contain("${P:-80}:80"));
        Assert.That(Load(printed).ToYaml(), Is.EqualTo(Load(Text).ToYaml()));
    }

    [Test]
    public void Texts_are_written_so_that_no_YAML_takes_them_for_something_else([Values("no", "Y", "22:22", "1e3", "0440", "null", "~", "2001-01-01", ".inf", "")] string text) =>
        Assert.That(Load($"services: {{a: {{user: '{text}'}}}}").ToYaml(), Does.EndWith($"user: \"{text}\"\n"));

    private static JsonNode Service(string options, string more = "") => Load($"services: {{a: {{{options}}}}}{more}").ToJson()["services"]!["a"]!;
}
