using System.Text.Json.Nodes;
using SwarmNet.Cluster.Tests.Differential.Generated;

namespace SwarmNet.Cluster.Tests.Differential;

/// <summary>Every filter of every list and prune gets empty, repeated and malformed values, in Docker and in SwarmNet.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Long")]
[Parallelizable]
internal sealed class FilterComparisonTests
{
    // A route, and its keys with two values that are valid.
    private static readonly string[] s_routes =
    [
        "GET /containers/json?all=1 id=z,y name=one,two label=k,k=1 status=created,running ancestor=busybox,none health=none,healthy "
            + "network=bridge,none exited=0,1 is-task=true,false volume=one,/v before=two,two since=one,one publish=80,81 expose=80,81 "
            + "isolation=default,process",
        "GET /images/json? reference=one,t* dangling=true,false label=k,k=1 before=two,two since=one,one until=1h,2999-01-01",
        "GET /volumes? name=one,two label=k,k=1 driver=local,none dangling=true,false",
        "GET /networks? id=_,- name=one,two label=k,k=1 driver=bridge,null scope=local,swarm type=custom,builtin dangling=true,false",
        "GET /plugins? enabled=true,false capability=volumedriver,authz",
        "GET /events?since=1&until=NOW type=volume,image event=create,tag label=k,k=1 container=one,two image=one,two volume=one,two "
            + "network=one,two scope=local,swarm",
        "GET /services? id=_,- name=one,two label=k,k=1 mode=replicated,global runtime=container,plugin",
        "GET /tasks? id=_,- name=one,two label=k,k=1 service=one,two node=_,- desired-state=running,shutdown runtime=container,plugin",
        "GET /nodes? id=_,- name=s,t label=k,k=1 node.label=k,k=1 role=manager,worker membership=accepted,pending",
        "GET /secrets? id=_,- name=one,two names=one,two label=k,k=1",
        "GET /configs? id=_,- name=one,two label=k,k=1",
        "POST /containers/prune? label=k,k=1 label!=k,k=1 until=1h,2999-01-01",
        "POST /images/prune? dangling=true,false label=k,k=1 label!=k,k=1 until=1h,2999-01-01",
        "POST /volumes/prune? all=true,false label=k,k=1 label!=k,k=1",
        "POST /networks/prune? label=k,k=1 label!=k,k=1 until=1h,2999-01-01",
    ];

    private static readonly string[] s_odd =
        ["", " ", "=", "k=", "=1", "(", "[", "*", ".", "TRUE", "-1", "0", "10:30", "1/2", "80/", "90-80"];

    private static readonly string[] s_takeIds =
        ["id", "before", "since", "ancestor", "container", "image", "volume", "network", "service", "node"];

    private static readonly string[] s_whole = ["null", "{}", "[]", "{", "1", """{"":[]}""", """{"frob":["x"]}""", """{"label":"k"}"""];

    private static readonly byte[] s_image = Fixtures.Archive(("file", "x", "644", 0));

    [Test]
    public Task Filters_select_what_they_select_in_Docker() => RecentDocker.CompareAsync(async (docker, ours) =>
    {
        EngineSocket[] engines = [docker, ours];
        await Task.WhenAll(engines.Select(PrepareAsync));
        List<string> problems = [];
        var count = 0;
        foreach (var words in s_routes.Select(route => route.Split(' ')))
        {
            var kind = words[1].Split('/', '?')[1];
            foreach (var filters in words[2..].SelectMany(FiltersOf).Concat(s_whole))
            {
                var path = $"{words[1].Replace("NOW", Observer.Now(), StringComparison.Ordinal)}&filters={Uri.EscapeDataString(filters)}";
                var seen = await Task.WhenAll(engines.Select(engine => SelectAsync(engine, words[0], path, kind)));
                var text = $"{words[1].Split('?')[0]} {filters}: {seen[0]} => {seen[1]}";
                count++;
                if (seen[0] != seen[1] && !KnownDifferences.Has("filter", text))
                {
                    problems.Add(text);
                }
            }
        }

        TestContext.Out.WriteLine($"{count} filters");
        Assert.That(problems.Count, Is.Zero, $"Docker => SwarmNet:\n{string.Join('\n', problems)}");
    });

    private static IEnumerable<string> FiltersOf(string word)
    {
        var (key, valid) = (word.Split('=', 2)[0], word.Split('=', 2)[1].Split(','));
        IEnumerable<string[]> lists =
            [[], [valid[0]], [valid[1]], [valid[0], valid[0]], [valid[0], ""], .. s_odd.Select(odd => new[] { odd })];

        // The IDs differ between the engines, and SwarmKit picks one of two labels with the same name at random.
        return lists.Concat(key.EndsWith("label", StringComparison.Ordinal) ? [] : [valid])
            .Where(values => !s_takeIds.Contains(key) || values is not ["0"])
            .Select(values =>
                new JsonObject { [key] = new JsonArray([.. values.Select(value => JsonValue.Create(value))]) }.ToJsonString());
    }

    private static async Task PrepareAsync(EngineSocket engine)
    {
        Assert.That((await engine.SendAsync("POST", "/swarm/init", """{"ListenAddr":"0.0.0.0:2377","AdvertiseAddr":"eth0"}""")).IsOk);
        foreach (var kind in (string[])["images", "volumes", "networks", "containers", "services", "secrets", "configs"])
        {
            await CreateAsync(engine, kind);
        }

        Assert.That(await EngineSocket.UntilAsync(
            async () => (await engine.GetAsync("/tasks")).Items().Count() == 2, TimeSpan.FromMinutes(1)));
    }

    /// <summary>Makes the objects <c>one</c>, which has a label, and <c>two</c>, unless they exist.</summary>
    private static async Task CreateAsync(EngineSocket engine, string kind)
    {
        var present = await NamesAsync(engine, kind);
        foreach (var name in ((string[])["one", "two"]).Except(present))
        {
            var start = $$"""{"Name":"{{name}}","Labels":{{(name == "one" ? """{"k":"1"}""" : "{}")}}""";
            var answer = await (kind switch
            {
                "images" => engine.SendAsync(
                    "POST", $"/images/create?fromSrc=-&repo={name}&changes=LABEL+{(name == "one" ? "k" : "j")}=1", s_image),
                "containers" => engine.SendAsync(
                    "POST", $"/containers/create?name={name}",
                    start + ""","Image":"busybox","Cmd":["sh"],"HostConfig":{"Binds":["/run:/v"]}}"""),
                "services" => engine.SendAsync(
                    "POST", "/services/create",
                    start + ""","TaskTemplate":{"ContainerSpec":{"Image":"busybox"},"Placement":{"Constraints":["node.id==none"]}}}"""),
                _ => engine.SendAsync("POST", $"/{kind}/create", start + ""","Data":"YQ=="}"""),
            });
            Assert.That(answer.IsOk, answer.Text);
        }
    }

    private static async Task<List<string>> NamesAsync(EngineSocket engine, string kind) =>
        NamesOf(await engine.GetAsync(kind is "images" or "containers" ? $"/{kind}/json?all=1" : $"/{kind}"), kind);

    private static List<string> NamesOf(Answer answer, string kind) =>
    [
        .. (kind == "events" ? Observer.EventsOf(answer) : answer.Items(kind == "volumes" ? "Volumes" : null)).Select(one => kind switch
        {
            "containers" => $"{one.GetProperty("Names")[0]}"[1..],
            "images" => $"{one.GetProperty("RepoTags")[0]}".Split(':')[0],
            "volumes" or "networks" => $"{one.GetProperty("Name")}",
            "services" or "secrets" or "configs" => $"{one.GetProperty("Spec").GetProperty("Name")}",
            "events" => $"{one.GetProperty("Action")} {one.GetProperty("Type")}",
            _ => kind[..^1],
        }).Where(name => kind == "events" ? name is "create container" or "create volume" : name != "docker_gwbridge")
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>The names that a list has, or that a prune removes.</summary>
    private static async Task<string> SelectAsync(EngineSocket engine, string method, string path, string kind)
    {
        var answer = await engine.SendAsync(method, path);
        if (!answer.IsOk)
        {
            // Docker refuses some with 500, or with a panic.
            return engine.Product == "Docker" || answer.Status < 500 ? "refused" : answer.Outcome;
        }

        if (method == "GET")
        {
            return $"[{string.Join(' ', NamesOf(answer, kind))}]";
        }

        var removed = ((string[])["one", "two"]).Except(await NamesAsync(engine, kind)).ToList();
        await CreateAsync(engine, kind);
        return $"[{string.Join(' ', removed)}]";
    }
}
