using static SwarmNet.Cluster.Tests.Projects.ProjectTests;

namespace SwarmNet.Cluster.Tests.Projects;

/// <summary>The second and later deployments of a project, on three hosts.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
[Category("Long")]
public sealed class RedeploymentTests
{
    private const string Idle = "image: localhost/busybox, command: sleep 1000, stop_signal: SIGKILL, deploy: {update_config: {monitor: 1s}}";

    private const string Web = $$$"""
        services:
          web: {{{{Idle}}}, secrets: [token],
            volumes: ["./data:/data", "./certs:/certs:ro", "./local.ini:/local.ini:ro", "./conf:/conf:ro"]}
        secrets: {token: {file: ./token}}
        """;

    private const string WebFiles = """
        mkdir data certs conf; printf 'certs\nlocal.ini\n*.key\n' >.gitignore
        for name in token certs/a local.ini conf/tls.key conf/site conf/old data/.gitkeep; do printf 1 >$name; done
        commit; printf 'SQLite format 3\0' >data/db; printf 1 >data/photo; chown -R 33 data
        """;

    private const string Look = "cat /data/photo /certs/a /local.ini /conf/tls.key /conf/site; stat -c ' %u %a' /data";

    private static readonly string[] s_upload = ["up", "--existing-data", "upload"];

    [Test]
    public async Task A_fresh_clone_and_a_rename_lose_nothing()
    {
        await using var lab = await StartAsync("reup");
        using var project = new LabProject(lab);
        project.Write("compose.yaml", Web);
        await project.ShellAsync(WebFiles);
        (await project.SwarmAsync(s_upload)).Ok();
        await CloneAsync(project);
        var same = (await project.SwarmAsync("up")).Ok();
        Assert.That(same.Output, Does.Contain("shop_web is up to date"));

        await project.InAsync("web.1", "printf new >/data/upload");
        await project.ShellAsync("printf 2 >conf/site; rm conf/old; mv data storage; sed -i s,./data:,./storage:, compose.yaml; commit");
        AssertInManual(await project.RefusalAsync("up"));
        Assert.That((await project.SwarmAsync("up", "--old-data", "take")).Ok().Error, Does.Contain("does not have:\n  ./conf/old\n"));
        Assert.That(await project.InAsync("web.1", $"{Look}; ls /conf; cat /data/upload"), Is.EqualTo("11112 33 755\nsite\ntls.key\nnew"));

        await project.InAsync("web.1", "printf er >>/data/upload");
        Assert.That(await project.RefusalAsync("stack", "rollback", "shop"), Does.Contain("from ./storage"));
        (await project.SwarmAsync("stack", "rollback", "shop", "--old-data", "take")).Ok();
        Assert.That(await project.InAsync("web.1", $"{Look}; cat /data/upload"), Is.EqualTo("11111 33 755\nnewer"));
    }

    [Test]
    public async Task Absent_files_stay_until_a_flag_removes_them_also_through_another_manager_and_after_down()
    {
        await using var lab = await StartAsync("reabsent");
        (await lab.SwarmAsync("node1", "node", "promote", "node2", "node3")).Ok();
        using var project = new LabProject(lab);
        project.Write("compose.yaml", Web);
        await project.ShellAsync(WebFiles);
        (await project.SwarmAsync(s_upload)).Ok();
        await project.ShellAsync("rm -r data");
        Assert.That((await project.SwarmAsync("up", "--dry-run")).Ok().Error, Does.Contain("./data/photo"));
        await CloneAsync(project);
        foreach (var manager in (string[])["node2", "node3"])
        {
            project.Manager = manager;
            project.Write("conf/site", manager);
            (await project.SwarmAsync("up")).Ok();
        }

        project.Manager = "node1";
        (await project.SwarmAsync("down")).Ok();
        (await project.SwarmAsync("up")).Ok();
        Assert.That(await project.InAsync("web.1", Look), Is.EqualTo("1111node3 33 755"));

        (await project.SwarmAsync("up", "--remove-absent", "data", "--remove-absent", "conf/tls.key", "--send-permissions")).Ok();
        Assert.That(await project.InAsync("web.1", "echo /data/* /conf/* /certs/* $(stat -c %u /data)"), Is.EqualTo("/data/db /conf/old /conf/site /certs/a 1001"));
        var log = Path.Combine(lab.Folder, (await project.NodesOfAsync("web")).Single(), "daemon.log");
        Assert.That(await File.ReadAllTextAsync(log), Does.Contain("Removed photo from volume shop_.-data"));
    }

    [Test]
    public async Task Code_is_not_frozen_by_a_guess_and_returns_in_a_rollback()
    {
        await using var lab = await StartAsync("recode");
        using var project = new LabProject(lab);
        project.Write("compose.yaml", $$$$"""
            services:
              migrate: {image: localhost/busybox, command: grep -v bad /app/code, restart: "no", volumes: [".:/app"]}
              web: {{{{{Idle}}}}, volumes: [".:/app", "../local/settings:/settings"], depends_on: {migrate: {condition: service_completed_successfully}}}
            """);
        await project.ShellAsync("printf 1 >code; echo env >.gitignore; commit; printf 1 >env; mkdir ../local; printf 1 >../local/settings; echo settings >../.gitignore");
        (await project.SwarmAsync(s_upload)).Ok();
        await project.ShellAsync("printf x >dump.rdb; printf 2 >env");
        Assert.That((await project.SwarmAsync("up")).Ok().Error, Does.Contain("./dump.rdb (it is a database)").And.Contain("./env (the swarm"));
        Assert.That(await project.RefusalAsync("up", "--send", "env"), Does.Contain("\n  ./env\n"));
        (await project.SwarmAsync("cp", "env", "shop_web.1:/app/env")).Ok();
        await project.ShellAsync("rm dump.rdb; printf 2 >code; printf 2 >../local/settings; sed -i s,:/settings,:/settings:ro, compose.yaml");
        (await project.SwarmAsync("up", "--send", "env")).Ok();
        const string Code = "cat /app/code /app/env /settings; ls -d /app/added /app/.git; true";
        Assert.That(await project.InAsync("web.1", Code), Is.EqualTo("222"));

        await project.ShellAsync("printf bad >code; touch added; commit");
        await project.RefusalAsync("up");
        Assert.That((await project.SwarmAsync("stack", "rollback", "shop")).Ok().Error, Does.Contain("./added"));
        Assert.That(await project.InAsync("web.1", Code), Is.EqualTo("222"));

        await project.ShellAsync("printf 3 >code; printf 3 >env; rm added");
        (await project.SwarmAsync("up")).Ok();
        await project.InAsync("web.1", "printf mine >/app/code");
        Assert.That(await project.RefusalAsync("stack", "rollback", "shop"), Does.Contain("\n  ./code\n"));
        Assert.That(await project.InAsync("web.1", $"{Code}; printf 3 >/app/code"), Is.EqualTo("mine32"));

        // The client ends before the rollback does.
        await project.RefusalAsync("stack", "rollback", "--timeout", "1ms", "shop");
        await LabHarness.UntilAsync(
            async () => (await project.SwarmAsync("stack", "history", "shop")).Lines[^1].Contains("succeeded"), "the rollback ends");
        (await project.SwarmAsync("stack", "rollback", "shop")).Ok();
        Assert.That(await project.InAsync("web.1", Code), Is.EqualTo("222"));
    }

    [Test]
    public async Task Data_follows_a_renamed_service_through_each_kind_of_volume()
    {
        await using var lab = await StartAsync("rekinds");
        using var project = new LabProject(lab);
        Declare("db", "rows:/data");
        (await project.SwarmAsync("up")).Ok();
        await project.InAsync("db.1", "printf a >/data/content; chown 70 /data; chmod 700 /data");
        Declare("postgres", "rows:/data");
        Assert.That(await project.RefusalAsync("up"), Does.Contain("--remove-orphans"));
        (await project.SwarmAsync("up", "--remove-orphans")).Ok();
        Assert.That(await project.RefusalAsync("stack", "rollback", "shop"), Does.Contain("--prune"));
        (await project.SwarmAsync("stack", "rollback", "--prune", "shop")).Ok();

        var rows = "a";
        foreach (var (name, mount) in new[] { ("db", "./rows:/data"), ("db", "/data"), ("other", "/data"), ("other", "rows:/data") })
        {
            Declare(name, mount);
            Assert.That(await project.RefusalAsync("up"), Does.Contain("--old-data take"));
            (await project.SwarmAsync("up", "--old-data", "take", "--remove-orphans")).Ok();
            rows += "b";
            Assert.That(await project.InAsync($"{name}.1", "printf b >>/data/content; cat /data/*; stat -c ' %u %a' /data"), Is.EqualTo($"{rows} 70 700"));
        }

        (await project.SwarmAsync("down")).Ok();
        (await lab.OnAsync("node2", "sh", "-c", "mkdir /run/rows; touch /run/rows/a")).Ok();
        Declare("other", "/run/rows:/data");
        Assert.That(await project.RefusalAsync("up", "--old-data", "take"), Does.Contain("cannot be taken along"));
        (await project.SwarmAsync("up", "--old-data", "leave")).Ok();
        (await project.SwarmAsync("node", "rm", "--force", "node2", "node3")).Ok();
        Assert.That(await project.RefusalAsync("up"), Does.Contain("wrote to a path of the host node2"));

        void Declare(string name, string mount) =>
            project.Write("compose.yaml", $"services: {{{name}: {{{Idle}, volumes: ['{mount}']}}}}\nvolumes: {{rows: {{}}}}");
    }

    [Test]
    public async Task A_project_is_known_behind_a_link_and_apart_from_its_namesake()
    {
        await using var lab = await StartAsync("renames");
        using var project = new LabProject(lab);
        project.Write("compose.yaml", $"services: {{db: {{{Idle}, volumes: ['rows:/data']}}}}\nvolumes: {{rows: {{}}}}");
        await project.ShellAsync("mkdir ../other; cp -r . ../other/current; commit; cp -r . ../51; cp -r . ../52; ln -s 51 ../current");
        project.Folder = $"{project.Top}/current";
        (await project.SwarmAsync("up")).Ok();
        await project.ShellAsync("ln -sfn 52 ../current");
        Assert.That((await project.SwarmAsync("up")).Ok().Output, Does.Contain("current_db is up to date"));
        project.Folder = $"{project.Top}/shop";
        Assert.That((await project.SwarmAsync("up", "--dry-run")).Error, Does.Contain("pass -p current"));
        project.Folder = $"{project.Top}/other/current";
        await project.ShellAsync("commit");
        Assert.That(await project.RefusalAsync("up"), Does.Contain("unrelated repository"));

        // Compose has run in the context "here", and the current one is the swarm. The question comes before any build.
        (await lab.SwarmAsync("node3", "leave")).Ok();
        (await lab.SwarmAsync("node3", "run", "--rm", "-v", "blog_rows:/data", "busybox", "touch", "/data/a")).Ok();
        project.Write("compose.override.yaml", "services: {db: {build: ./missing}}");
        await project.ShellAsync($"""
            export DOCKER_CONFIG={project.Top}/config; unset DOCKER_HOST SWARM_HOST
            {project.Binary} context create here --docker host=unix://{lab.Socket("node3")}
            {project.Binary} context create production --docker host=unix://{lab.Socket("node1")}
            {project.Binary} context use production
            {project.Binary} up -p blog 2>&1 | tee /dev/stderr | grep -q 'the volume blog_rows of this machine'
            """);
    }

    /// <summary>Goes on in another user's clone, which was made with another umask.</summary>
    private static async Task CloneAsync(LabProject project)
    {
        await project.ShellAsync("umask 077; git clone -q . ../clone/shop; chown -R 1001:1001 ../clone");
        project.Folder = $"{project.Top}/clone/shop";
    }
}
