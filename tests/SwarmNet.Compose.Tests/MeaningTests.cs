using System.Text;
using static SwarmNet.Compose.Tests.Folder;

namespace SwarmNet.Compose.Tests;

public class MeaningTests
{
    private const string Own = "'com.docker.stack.namespace':'shop'";

    [Test]
    public void A_duration_key_writes_a_form_that_earlier_releases_read() => Assert.That(
        Load("services: {a: {image: a, deploy: {x-drain-time: 1.5s, x-move-timeout: 90s}}}").ToStack().Services.Single().Labels,
        Does.ContainKey("swarmnet.drain-time").WithValue("1500ms").And.ContainKey("swarmnet.move-timeout").WithValue("90s"));

    [Test]
    public void Empty_options_of_a_volume_are_none([Values("/a:/b:", "/a:/b:,")] string volume) => Assert.That(
        Load($"services: {{a: {{image: a, volumes: ['{volume}']}}}}").ToStack().Services.Single()
            .TaskTemplate!.ContainerSpec!.Mounts!.Single().Target,
        Is.EqualTo("/b"));

    [TestCase("container", @"'Command':['/bin/sh','-c','echo \'$HOME\''],'Args':['serve','--port','80'],'Hostname':'web-{{.Task.Slot}}'")]
    [TestCase("container", "'Env':['A=1','B=x=y','SET=value','UNSET'],'Dir':'/srv','User':'1000:1000','Groups':['10','mail']")]
    [TestCase("container", Own + ",'swarmnet.devices':'/dev/fuse,/dev/sda:/dev/xvda:r','swarmnet.privileged':'true','swarmnet.pull-policy':'missing','tier':'front'")]
    [TestCase("container", "'AppArmor':{'Mode':'disabled'},'NoNewPrivileges':true},'Init':true,'StopSignal':'SIGQUIT','TTY':true,'OpenStdin':true,'ReadOnly':true")]
    [TestCase("container", "'Test':['CMD-SHELL','wget -q localhost'],'Interval':'00:00:05','Timeout':'00:00:02','StartPeriod':'00:01:00'")]
    [TestCase("container", "'Hosts':['2001:db8::1 new','192.0.2.1 old'],'DNSConfig':{'Nameservers':['192.0.2.53'],'Search':['example.test'],'Options':['ndots:2']}")]
    [TestCase("container", "'CapabilityAdd':['CAP_NET_ADMIN'],'CapabilityDrop':['ALL'],'Ulimits':[{'Name':'nofile','Hard':2048,'Soft':1024},{'Name':'nproc','Hard':64,'Soft':64}]")]
    [TestCase("container", "'Networks':[{'Target':'shop_default','Aliases':['web']}],'LogDriver':{'Name':'local','Options':{'max-file':'3'}}")]
    [TestCase("deploy", "'com.docker.stack.image':'api'," + Own + ",'swarmnet.depends-on':'shop_db:healthy:optional,shop_migrate:completed','team':'web'")]
    [TestCase("deploy", "'Limits':{'NanoCPUs':500000000,'MemoryBytes':67108864,'Pids':100},'Reservations':{'NanoCPUs':50000000,'MemoryBytes':1536,")]
    [TestCase("deploy", "'RollbackConfig':{'Parallelism':0,'Delay':'00:00:02','FailureAction':'continue','Monitor':'00:00:03','MaxFailureRatio':0.3,'Order':'start-first'}")]
    [TestCase("deploy", "'MaxReplicas':2,'Platforms':[{'Architecture':'arm64','OS':'linux'}]")]
    [TestCase("deploy", "{'NanoCPUs':250000000,'MemoryBytes':1073741824,'Pids':9},'Reservations':{'MemoryBytes':1048576}},'RestartPolicy':{'Condition':'on-failure','MaxAttempts':3}")]
    [TestCase("deploy", "'Networks':[{'Target':'host'}],'ForceUpdate':0},'Mode':{'ReplicatedJob':{'MaxConcurrent':2,'TotalCompletions':4}}")]
    [TestCase("resources", "'Source':'data-{{.Task.Slot}}','Target':'/data','ReadOnly':true,'VolumeOptions':{'NoCopy':true,'Labels':{" + Own + ",'keep':'yes'},'DriverConfig'")]
    [TestCase("resources", "'Source':'/app/html','Target':'/html','BindOptions':{'Propagation':'rslave'}},{'Type':'bind','Source':'/home/me/keys','Target':'/keys'}")]
    [TestCase("resources", "'Target':'/run','TmpfsOptions':{'SizeBytes':1048576,'Mode':493,'Options':[['exec'],['uid','5']]}},{'Type':'tmpfs','Target':'/dev/shm'")]
    [TestCase("resources", "'Mode':292},'SecretID':'','SecretName':'shop_token'},{'File':{'Name':'id','UID':'5','GID':'6','Mode':256},'SecretID':'','SecretName':'the-key'}")]
    [TestCase("resources", "[{'Target':'public','Aliases':['web']},{'Target':'shop_back','Aliases':['site','web']")]
    [TestCase("resources", "'TargetPort':80,'PublishedPort':8081,'PublishMode':'host'},{'Protocol':'udp','TargetPort':90,'PublishedPort':9000,'PublishMode':'ingress'}")]
    [TestCase("bundle", "'Image':'example.test/hello','Labels':{" + Own + "},'Command':['sh'],'Args':['-c','echo $HOME'],'Env':['A=1'],'Dir':'/srv','User':'www'")]
    [TestCase("bundle", "'Ports':[{'Protocol':'tcp','TargetPort':80,'PublishMode':'ingress'}]}}],'Networks':[{'Name':'shop_back','Driver':'overlay'")]
    public void Options_become_the_specification(string folder, string part) => Assert.That(Show(Load(Corpus.Text(folder)).ToStack()), Does.Contain(part));

    [TestCase("mem_limit: 64m, memswap_limit: 96m", 32L << 20)]
    [TestCase("mem_limit: 64m, memswap_limit: 64m", 0L)]
    [TestCase("deploy: {resources: {limits: {memory: 64m}}}, memswap_limit: -1", -1L)]
    [TestCase("mem_limit: 64m, memswap_limit: 32m", null)]
    [TestCase("memswap_limit: 96m", null)]
    public void The_swap_limit_is_what_exceeds_the_memory_limit(string keys, long? swap)
    {
        var stack = Load($"services: {{web: {{image: x, {keys} }} }}").ToStack();

        Assert.That(stack.Services[0].TaskTemplate!.Resources!.SwapBytes, Is.EqualTo(swap));
        Assert.That(Load(stack.ToYaml()).ToStack().Services[0].TaskTemplate!.Resources!.SwapBytes, Is.EqualTo(swap));
        Assert.That(stack.Warnings.Any(warning => warning.ToString().Contains("memswap_limit", StringComparison.Ordinal)),
            Is.EqualTo(swap is null));
    }

    [Test]
    public void Our_words_under_deploy_are_labels_and_are_exported_as_words()
    {
        var stack = Load("services: {web: {image: x, deploy: {x-strategy: binpack}}}").ToStack();
        Assert.That(stack.Services[0].Labels!["swarmnet.strategy"], Is.EqualTo("binpack"));
        Assert.That(stack.ToYaml(), Does.Contain("x-strategy: ").And.Not.Contain("swarmnet.strategy"));
        Assert.That(
            () => Load("services: {web: {image: x, deploy: {x-strategy: binpack, labels: [swarmnet.strategy=random]}}}").ToStack(),
            Throws.TypeOf<ComposeException>().With.Message.Contains("keep one of the two"));
    }

    [Test]
    public void Hooks_before_the_stop_are_a_label_and_are_exported_as_hooks()
    {
        const string Label = """[{"command":["nginx","-s","quit now"],"user":"web","working_dir":"/w","environment":{"A":"$1"}},{"command":["b"]}]""";
        var stack = Load("""services: {web: {image: x, pre_stop: [{command: "nginx -s 'quit now'", user: web, working_dir: /w, environment: [A=$$1]}, {command: [b]}]}}""").ToStack();
        Assert.That(Hooks(stack.Services[0]), Is.EqualTo(Label));
        Assert.That(stack.ToYaml(), Does.Contain("pre_stop:").And.Not.Contain(StackLabels.PreStop));
        Assert.That(Hooks(Load(stack.ToYaml()).ToStack().Services[0]), Is.EqualTo(Label));
        Assert.That(Load("""services: {web: {image: x, labels: {swarmnet.pre-stop: '[{"command":"b"}]'}}}""").ToStack().ToYaml(), Does.Contain(StackLabels.PreStop));
        Assert.That(() => Load("services: {web: {image: x, pre_stop: [{command: []}]}}").ToStack(), Throws.TypeOf<ComposeException>());

        static string Hooks(Docker.DotNet.Models.ServiceSpec service) => service.TaskTemplate!.ContainerSpec!.Labels![StackLabels.PreStop];
    }

    [Test]
    public void The_addresses_of_ports_become_a_label_and_survive_an_export()
    {
        var stack = Load("""
            services:
              web:
                image: x
                ports: ['127.0.0.1:80-82:80-82', '[::1]:80:80', '0.0.0.0:83:83', '127.0.0.1::53/udp', {target: 90, published: 90, host_ip: 10.1.0.0/16}]
                deploy: {x-allow-from: 192.0.2.0/24}
            """).ToStack();
        foreach (var service in new[] { stack, Load(stack.ToYaml()).ToStack() }.Select(one => one.Services.Single()))
        {
            Assert.That(service.Labels![HostIpLabel.Name], Is.EqualTo("80-82/tcp=127.0.0.1,80/tcp=::1,:53/udp=127.0.0.1,90/tcp=10.1.0.0/16"));
            Assert.That(service.Labels["swarmnet.allow-from"], Is.EqualTo("192.0.2.0/24"));
            Assert.That(service.EndpointSpec!.Ports, Has.Count.EqualTo(6));
        }
    }

    [Test]
    public void A_network_policy_becomes_labels_and_survives_an_export()
    {
        const string Services = "services: {web: {image: x, networks: [back], deploy: {x-accept-from: 80=proxy, x-egress-to: none}}}\n";
        var stack = Load(Services + "networks: {back: {x-isolate: deny}}").ToStack();
        foreach (var one in new[] { stack, Load(stack.ToYaml()).ToStack() })
        {
            var labels = one.Services.Single().Labels!;
            Assert.That((labels["swarmnet.accept-from"], labels["swarmnet.egress-to"]), Is.EqualTo(("80=proxy", "none")));
            Assert.That(one.Networks.Single().Labels!["swarmnet.isolate"], Is.EqualTo("deny"));
        }

        Assert.That(
            () => Load(Services + "networks: {back: {external: true, x-isolate: deny}}").ToStack(),
            Throws.TypeOf<ComposeException>().With.Message.Contains("network update --isolate"));
    }

    [Test]
    public void A_cluster_volume_is_not_taken_for_a_local_one() => Assert.That(
        () => Load("services: {web: {image: x, volumes: ['data:/data']}}\nvolumes: {data: {x-cluster-spec: {group: a}}}").ToStack(),
        Throws.TypeOf<ComposeException>().With.Message.Contains("cluster volumes"));

    [Test]
    public void Secrets_and_configs_have_their_data_and_an_export_has_no_secret()
    {
        var stack = Load(Corpus.Text("resources")).ToStack();
        Assert.That(stack.Secrets.Select(secret => Encoding.UTF8.GetString(secret.Data!)), Is.EqualTo(["t0ken\n", "value"]));
        Assert.That(stack.Configs.Select(config => Encoding.Latin1.GetString(config.Data!)), Is.EqualTo(["\u00ff\0", "listen 80;\nroot $root;\n"]));
        Assert.That(Show(Load(stack.ToYaml()).ToJson()["secrets"]), Is.EqualTo("{'the-key':{'external':true},'token':{'external':true,'name':'shop_token'}}"));
    }

    [Test]
    public void Services_come_after_their_dependencies_and_one_that_must_end_is_not_started_again()
    {
        var services = Load("services: {a: {image: a, depends_on: {b: {condition: service_completed_successfully}}}, b: {image: b}}").ToStack().Services;
        Assert.That(services.Select(service => $"{service.Name} {service.TaskTemplate!.RestartPolicy?.Condition}"), Is.EqualTo(["shop_b on-failure", "shop_a "]));
        Assert.That(services[0].UpdateConfig!.FailureAction, Is.EqualTo("continue"));
    }

    [TestCase("build: .", "services.a.build is ignored: only \"swarm stack deploy --build\" builds")]
    [TestCase("develop: {}", "services.a.develop is ignored")]
    [TestCase("networks: {default: {ipv4_address: 10.0.0.9}}", "services.a.networks.default.ipv4_address is ignored")]
    [TestCase("network_mode: bridge", "services.a.network_mode is ignored")]
    [TestCase("deploy: {mode: global, replicas: 2}", "services.a.deploy.replicas is ignored")]
    [TestCase("restart: always, deploy: {restart_policy: {delay: 1s}}", "services.a.restart is ignored: deploy.restart_policy decides")]
    [TestCase("depends_on: [elsewhere]", "services.a.depends_on.elsewhere is ignored: the stack has no such service")]
    [TestCase("depends_on: [a]", "services.a.depends_on.a is ignored: it closes a circle")]
    [TestCase("security_opt: [systempaths=unconfined]", "services.a.security_opt.0 is ignored")]
    [TestCase("volumes: [{type: tmpfs, target: /t, tmpfs: {mode: 644}}]", "the mode 644 is decimal and means 01204")]
    public void What_has_no_effect_is_named(string option, string expected) =>
        Assert.That(Load($"services: {{a: {{image: a, x-own: 1, {option}}}}}").ToStack().Warnings.Single().Message, Does.StartWith(expected));

    [Test]
    public void A_stand_in_needs_nothing_of_the_real_image()
    {
        var services = Load("services: {a: {build: ., user: postgres, command: run, healthcheck: {test: pg_isready}}, b: {image: b, user: '5', deploy: {mode: global-job}}}")
            .ToStack("busybox").Services.Select(service => Show(service.TaskTemplate!.ContainerSpec)).ToList();
        Assert.That(services[0], Does.Contain("busybox").And.Contain("sleep").And.Contain("Healthcheck").And.Not.Match("postgres|run|pg_"));
        Assert.That(services[1], Does.Contain("'exit 0'],'User':'5'"));
    }
}
