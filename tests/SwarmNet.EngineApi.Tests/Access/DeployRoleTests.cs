using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Access;

/// <summary>The holder of a grant for the stack shop, who wants more.</summary>
[TestFixture]
internal sealed class DeployRoleTests
{
    private const string OfShop = "'Labels':{'com.docker.stack.namespace':'shop'}";
    private const string Bind = ",'Mounts':[{'Type':'bind','Source':'/','Target':'/host'}]";

    private TestEngine _engine = null!;
    private Holder _root = null!;
    private Holder _ci = null!;

    [SetUp]
    public async Task StartAsync()
    {
        var snapshot = Managers.Snapshot("L");
        (snapshot.Nodes[0].Description ??= new()).FeatureLevel = FeatureLevel.Current;
        snapshot.Clusters[0].Spec.Annotations.Labels[HostAccess.PolicyLabel] = "true";
        snapshot.Networks.Add(new Network { Id = "hostid", Spec = new() { Annotations = new() { Name = "host" }, DriverConfig = new() { Name = "host" } } });
        _engine = await TestEngine.StartManagerAsync(snapshot, self: snapshot.Nodes[0]);
        (_root, _ci) = (new Holder(_engine), await Holder.OfAsync(_engine, "deploy", ",'Stacks':['shop'],'Networks':['proxy','host'],'Ports':['8000-8099']"));
        await _root.OkAsync("POST /networks/create", "{'Name':'bank','Driver':'overlay'}");
        await _root.OkAsync("POST /networks/create", "{'Name':'proxy','Driver':'overlay'}");
        await _root.OkAsync("POST /services/create", Service(",'Mounts':[{'Type':'volume','Source':'shop_taken1','Target':'/v'}]", service: ",'Name':'bank','Labels':{'com.docker.stack.namespace':'shop_eu'}"));
    }

    [TearDown]
    public async Task StopAsync() => await _engine.DisposeAsync();

    [TestCase(Bind, "", "", "a bind mount of /")]
    [TestCase(",'Mounts':[],'mOUNTS':[{'Source':'/','Target':'/host','type':'bind'}]", "", "", "a bind mount of /")]
    [TestCase(",'Mounts':[{'Type':'volume','Target':'/v','VolumeOptions':{'DriverConfig':{'Options':{'type':'none','o':'bind','device':'/'}}}}]", "", "", "a volume driver")]
    [TestCase(",'Mounts':[{'Type':'volume','Source':'bank_data','Target':'/v'}]", "", "", "volume bank_data")]
    [TestCase(",'Mounts':[{'Type':'volume','Source':'shop_eu_data','Target':'/v'}]", "", "", "volume shop_eu_data")]
    [TestCase(",'Mounts':[{'Type':'volume','Source':'shop_/../x','Target':'/v'}]", "", "", "volume shop_/")]
    [TestCase(",'Mounts':[{'Type':'volume','Source':'shop_{{.Service.Name}}','Target':'/v'}]", "", "", "volume shop_{")]
    [TestCase(",'Mounts':[{'Type':'volume','Source':'shop_taken{{.Task.Slot}}','Target':'/v'}]", "", "", "share a volume with service bank")]
    [TestCase(",'CapabilityAdd':['ALL']", "", "", "the capability ALL")]
    [TestCase(",'Labels':{'swarmnet.privileged':'true'}", "", "", "privileged mode")]
    [TestCase(",'Labels':{'swarmnet.devices':'/dev/sda'}", "", "", "devices")]
    [TestCase(",'Labels':{'swarmnet.pause-for':'x'}", "", "", "the label")]
    [TestCase(",'Privileges':{'Seccomp':{'Mode':'unconfined'}}", "", "", "seccomp")]
    [TestCase(",'Privileges':{'AppArmor':{'Mode':'disabled'}}", "", "", "AppArmor")]
    [TestCase(",'Sysctls':{'kernel.core_pattern':'|x'}", "", "", "the sysctl")]
    [TestCase(",'OomScoreAdj':-1000", "", "", "OOM")]
    [TestCase("", ",'LogDriver':{'Name':'fluentd','Options':{'fluentd-address':'unix:///run/swarmnet/swarm.sock'}}", "", "the log driver")]
    [TestCase("", ",'Networks':[{'Target':'host'}]", "", "no overlay")]
    [TestCase("", ",'Networks':[{'Target':'bank'}]", "", "--network bank")]
    [TestCase("", "", ",'Networks':[{'Target':'bank'}]", "--network bank")]
    [TestCase("", "", ",'EndpointSpec':{'Ports':[{'TargetPort':22,'PublishedPort':22,'PublishMode':'host'}]}", "--publish 22")]
    [TestCase("", "", ",'labels':{}", "com.docker.stack.namespace")]
    public async Task A_service_gets_nothing_of_a_host_or_of_others_by_creation_update_or_plan(string container, string task, string service, string sentence)
    {
        var spec = Service(container, task, service);
        Assert.That(await _ci.AskAsync("POST /v1.41/services/create", spec), Does.StartWith("403").And.Contain(sentence));
        Assert.That(await _ci.AskAsync("POST /v1.41/swarm/plan", $"{{'Services':[{spec}]}}"), Does.Contain("(role deploy)").And.Contain(sentence));
        Assert.That(await _ci.AskAsync("POST /v1.41/swarmnet/stacks/shop/deployments", Deployment(spec)), Does.Contain(sentence));

        await _ci.OkAsync("POST /services/create", Service());
        var before = _engine.Store.View;
        Assert.That(await _ci.AskAsync($"POST /v1.41/services/shop_web/update?version={before.Index}", spec), Does.Contain(sentence).Or.Contain("must be migrated"));
        Assert.That(_engine.Store.View.Index, Is.EqualTo(before.Index));
    }

    [Test]
    public async Task It_deploys_and_rolls_back_only_its_own_stack_and_the_record_is_no_secret_that_it_can_use()
    {
        await _ci.OkAsync("POST /swarmnet/stacks/shop/deployments", Deployment(Service()));
        var reader = await Holder.OfAsync(_engine, "read-only");
        Assert.That($"{(await reader.OkAsync("GET /swarmnet/stacks/shop/deployments"))[0]!["Author"]}", Is.EqualTo("a-deploy"));
        foreach (var part in new[] { "turn", "deployments", "rollback" })
        {
            Assert.That(await _ci.AskAsync($"POST /swarmnet/stacks/shop_eu/{part}", "{}"), Does.StartWith("403"));
            Assert.That(await reader.AskAsync($"POST /swarmnet/stacks/shop/{part}", "{}"), Does.StartWith("403"));
        }

        var foreign = "{'Services':[{'Name':'bank','Version':999999}]}";
        Assert.That(await _ci.AskAsync("POST /swarmnet/stacks/shop/deployments", foreign), Does.Contain("not of the stack shop"));
        var id = _engine.Store.View.Secrets.All.Single(secret => secret.Internal).Id;
        Assert.That(await _root.AskAsync("GET /secrets"), Does.Not.Contain(id));
        Assert.That(await _root.AskAsync($"DELETE /secrets/{id}"), Does.StartWith("404"));
        var mount = $",'Secrets':[{{'SecretID':'{id}','SecretName':'{id}','File':{{'Name':'x'}}}}]";
        Assert.That(await _ci.AskAsync("POST /services/create", Service(mount, service: ",'Name':'shop_b'")), Does.StartWith("403"));
    }

    [Test]
    public async Task It_has_its_volumes_and_the_networks_and_ports_of_its_grant()
    {
        await _ci.OkAsync("POST /services/create", Service(
            ",'CapabilityAdd':['CAP_NET_BIND_SERVICE'],'Sysctls':{'net.core.somaxconn':'99'},'Mounts':[{'Type':'volume','Source':'shop_db_data{{.Task.Slot}}','Target':'/v'}]",
            ",'Networks':[{'Target':'proxy'}]",
            ",'EndpointSpec':{'Ports':[{'TargetPort':80,'PublishedPort':8099,'PublishMode':'host'},{'TargetPort':81,'PublishMode':'host'}]}"));
        await _ci.OkAsync("DELETE /services/shop_web");
    }

    [TestCase("'Name':'net'")]
    [TestCase("'Driver':'bridge'")]
    [TestCase("'Ingress':true")]
    [TestCase("'Labels':{'com.docker.stack.namespace':'shop','com.docker.swarm.internal':''}")]
    [TestCase("'Options':{'com.docker.network.driver.overlay.vxlanid_list':'4097'}")]
    public async Task Its_networks_are_plain_overlays(string field) =>
        Assert.That(await _ci.AskAsync("POST /networks/create", $"{{'Name':'shop_net','Driver':'overlay',{OfShop},{field}}}"), Does.StartWith("403").And.Contain("(role deploy)"));

    [Test]
    public async Task What_is_anothers_is_neither_removed_nor_relabelled_nor_mounted_nor_guessed([Values("Secret", "Config")] string kind)
    {
        var files = $"/{kind.ToLowerInvariant()}s";
        var id = $"{(await _root.OkAsync($"POST {files}/create", "{'Name':'shop_key','Data':'YQ=='}"))["ID"]}";
        Assert.That(await _ci.AskAsync("POST /services/create", Service(Using(kind, id))), Does.StartWith("403").And.Contain("shop_key is not its stack"));
        Assert.That(await _ci.AskAsync("DELETE /networks/proxy"), Does.StartWith("403"));
        foreach (var path in (string[])[$"{files}/{id[..8]}", $"{files}/SHOP_KEY", "/services/bank"])
        {
            Assert.That(await _ci.UpdateAsync(path, spec => spec["Labels"] = Holder.Json("{'com.docker.stack.namespace':'shop'}")), Does.StartWith("403"));
            Assert.That(await _ci.AskAsync($"DELETE {path}"), Does.StartWith("403"));
        }

        await _root.UpdateAsync($"{files}/shop_key", spec => spec["Data"] = "Yg==");
        foreach (var name in (string[])["shop_key", "shop_key.v1"])
        {
            Task<string> GuessAsync(string data) => _ci.AskAsync("POST /swarm/plan", $"{{'{kind}s':[{{'Name':'{name}','Data':'{data}',{OfShop}}}]}}");
            Assert.That(await GuessAsync("YQ=="), Is.EqualTo(await GuessAsync("Yg==")).And.Contain("may not update"));
        }
    }

    [Test]
    public async Task It_has_no_hand_in_a_service_of_its_stack_to_which_an_admin_gave_the_host()
    {
        var id = $"{(await _ci.OkAsync("POST /configs/create", $"{{'Name':'shop_key','Data':'YQ==',{OfShop}}}"))["ID"]}";
        await _root.OkAsync("POST /services/create", Service(Bind + Using("Config", id)));
        Assert.That(await _ci.UpdateAsync("/configs/shop_key", spec => spec["Data"] = "Yg=="), Does.StartWith("403").And.Contain("shop_web uses it"));
        Assert.That(await _ci.UpdateAsync("/services/shop_web", spec => spec["TaskTemplate"]!["ContainerSpec"]!["Image"] = "evil"), Does.StartWith("403"));
        Assert.That(await _ci.UpdateAsync("/services/shop_web", spec => spec["Mode"]!["Replicated"]!["Replicas"] = 2), Does.StartWith("200"));

        await _root.UpdateAsync("/services/shop_web", spec => spec["TaskTemplate"]!["ContainerSpec"]!["Mounts"] = null);
        foreach (var holder in (Holder[])[_ci, await Holder.OfAsync(_engine, "operate")])
        {
            Assert.That(await holder.UpdateAsync("/services/shop_web", _ => { }, "&rollback=previous"), Does.StartWith("403").And.Contain("a bind mount"));
        }

        Assert.That(await _ci.UpdateAsync("/configs/shop_key", spec => spec["Data"] = "Yg=="), Does.StartWith("200"));
    }

    [TestCase("registry.example/shop:2", "200")]
    [TestCase("evil.example/shop:2", "403")]
    public async Task Kept_credentials_stay_with_their_registry(string image, string status)
    {
        _engine.Http.DefaultRequestHeaders.Add("X-Registry-Auth", "c2VjcmV0");
        await _root.OkAsync("POST /services/create", Service(",'Image':'registry.example/shop:1'"));
        _engine.Http.DefaultRequestHeaders.Clear();
        Assert.That(await _ci.AskAsync("GET /services"), Does.Not.Contain("c2VjcmV0"));
        Assert.That(await _ci.UpdateAsync("/services/shop_web", spec => spec["TaskTemplate"]!["ContainerSpec"]!["Image"] = image), Does.StartWith(status));
    }

    private static string Using(string kind, string id) => $",'{kind}s':[{{'{kind}ID':'{id}','{kind}Name':'shop_key','File':{{'Name':'key','UID':'0','GID':'0'}}}}]";

    private static string Deployment(string spec) => $"{{'Services':[{{'Name':'shop_web','Spec':{spec}}}]}}";

    private static string Service(string container = "", string task = "", string service = "") =>
        $"{{'Name':'shop_web',{OfShop},'TaskTemplate':{{'ContainerSpec':{{'Image':'busybox'{container}}}{task}}}{service}}}";
}
