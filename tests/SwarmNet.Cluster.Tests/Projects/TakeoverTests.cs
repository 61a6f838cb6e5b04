using SwarmNet.Cluster.Tests.Differential;
using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests.Projects;

/// <summary>Django with PostgreSQL behind nginx, all from Debian's packages, runs under Docker Compose and is then taken over.</summary>
[Category("Kernel")]
[Category("Long")]
public sealed class TakeoverTests
{
    private const string Compose = """
        services:
          proxy:
            image: localhost/debian
            command: [nginx, -c, /nginx.conf]
            ports: ["8080:80"]
            volumes: ["./nginx.conf:/nginx.conf"]
            depends_on: [web]
          web:
            image: localhost/debian
            command: sh -c 'python3.11 -m django migrate --no-input && exec python3.11 -m django runserver --noreload 0:8000'
            environment: {DJANGO_SETTINGS_MODULE: shop, PYTHONPATH: /app}
            stop_signal: SIGKILL
            volumes: ["./app:/app:ro", "media:/media", "/sessions"]
            depends_on: {db: {condition: service_healthy}}
          db:
            image: localhost/debian
            user: postgres
            environment: {PGDATA: /data, PATH: "/usr/lib/postgresql/15/bin:/usr/bin"}
            command: >-
              sh -c '[ -e /data/PG_VERSION ] || { initdb --no-locale -E UTF8 && echo host all all all trust >>/data/pg_hba.conf; };
              exec postgres -h "*" -k /tmp'
            stop_signal: SIGINT
            healthcheck: {test: pg_isready -h db, interval: 2s, retries: 200}
            volumes: ["./data:/data"]
        volumes:
          media:
        """;

    private const string Nginx = """
        daemon off; user www-data; pid /tmp/pid; error_log stderr; events {}
        http {
            access_log off;
            client_body_temp_path /tmp; proxy_temp_path /tmp; fastcgi_temp_path /tmp; uwsgi_temp_path /tmp; scgi_temp_path /tmp;
            server { location / { proxy_pass http://web:8000; } location /version { return 200 one; } }
        }
        """;

    private const string Settings = """
        SECRET_KEY, ALLOWED_HOSTS, ROOT_URLCONF, TIME_ZONE = 'test', ['*'], 'pages', None
        INSTALLED_APPS = ['django.contrib.auth', 'django.contrib.contenttypes']
        DATABASES = {'default': {'ENGINE': 'django.db.backends.postgresql', 'HOST': 'db', 'NAME': 'postgres', 'USER': 'postgres'}}
        """;

    // A user is a row, a file in the named volume, and a file in the anonymous one.
    private const string Pages = """
        import os
        from django.contrib.auth.models import User
        from django.http import HttpResponse
        from django.urls import path

        def users(request):
            if name := request.GET.get('add'):
                User.objects.create(username=name)
                for folder in '/media', '/sessions':
                    open(f'{folder}/{name}', 'w').close()
            names = User.objects.values_list('username', flat=True)
            return HttpResponse(' '.join(''.join(sorted(found)) for found in (names, os.listdir('/media'), os.listdir('/sessions'))))

        urlpatterns = [path('', users)]
        """;

    [Test]
    public async Task Its_rows_and_volumes_survive_the_takeover_an_update_a_rollback_and_a_drain()
    {
        var compose = await ComposeProgram.PathAsync();
        await using var docker = await StockEngine.StartOtherAsync(await RecentDocker.CommandAsync(), CancellationToken.None);
        await using var lab = await LabHarness.SwarmAsync(3, "takeover", engine: "own");
        using var project = new LabProject(lab, "/var/tmp") { DockerHost = $"unix://{docker.Folder}/run/docker.sock" };
        var image = Path.Combine(lab.Folder, "debian.tar");
        string[] packages =
        [
            "postgresql-15", "postgresql-client-15", "nginx", "dash", "coreutils", "tzdata", "python3.11-minimal", "libpython3.11-stdlib",
            "python3-django", "python3-asgiref", "python3-sqlparse", "python3-tz", "python3-psycopg2", "python3-distutils",
        ];
        (await CommandResult.RunAsync(Path.Combine(LabHarness.Repository, "scripts", "debian-rootfs.sh"), [image, .. packages], 900)).Ok();
        project.Write("compose.yaml", Compose);
        project.Write("nginx.conf", Nginx);
        project.Write("app/shop.py", Settings);
        project.Write("app/pages.py", Pages);
        (await lab.SwarmAsync("node1", 600, "import", image, "localhost/debian")).Ok();
        (await CommandResult.RunAsync("install", ["-d", "-o", "102", "-m", "700", project["data"]])).Ok();
        await OnDockerAsync("docker", "import", image, "localhost/debian");
        await OnDockerAsync(compose, "up", "--detach");
        var before = $"http://{docker.InnerAddress}:8080/";
        await LabHarness.UntilAsync(
            async () => await docker.OnHostAsync($"curl -sf --noproxy '*' -o /tmp/$$ -w ok%{{http_code}} {before}; rm -f /tmp/$$", default) == "ok200",
            "it runs under Compose", 300, everyMs: 1000);
        Assert.That(await docker.OnHostAsync($"curl -s --noproxy '*' {before}?add=a", default), Is.EqualTo("a a a"));

        var asked = await UpAsync();
        Assert.That(asked.Error, Does.Contain("./data (it is a database)").And.Contain("the volume shop_media").And.Contain("at /sessions"));
        Assert.That((await UpAsync("--existing-data", "upload")).Error, Does.Contain("a container uses it"));
        await OnDockerAsync(compose, "stop");
        (await UpAsync("--existing-data", "upload")).Ok();
        await AddAsync("a", "b");

        project.Write("nginx.conf", Nginx.Replace("200 one", "200 two", StringComparison.Ordinal));
        project.Write(
            "compose.override.yaml", "services: {db: {environment: {VERSION: two}}, web: {environment: {VERSION: two}}}");
        (await UpAsync()).Ok();
        await lab.PageAsync("http://10.77.0.12:8080/version", "two");
        await AddAsync("ab", "c");

        (await project.SwarmAsync("stack", "rollback", "shop")).Ok();
        await lab.PageAsync("http://10.77.0.12:8080/version", "one");
        await AddAsync("abc", "d");

        var home = (await project.NodesOfAsync("db")).Single();
        (await project.SwarmAsync("node", "update", "--availability", "drain", home)).Ok();
        await AddAsync("abcd", "e");
        Assert.That(await project.NodesOfAsync("db", "web", "proxy"), Has.Length.EqualTo(3).And.No.Member(home));

        async Task OnDockerAsync(params string[] command) => (await project.OnDockerAsync(command)).Ok();

        Task<CommandResult> UpAsync(params string[] arguments) => project.UpBesideAsync(docker, arguments);

        async Task AddAsync(string users, string name)
        {
            await lab.PageAsync("http://10.77.0.13:8080/", $"{users} {users} {users}");
            Assert.That((await lab.CurlAsync($"http://10.77.0.13:8080/?add={name}", 1))[0], Does.StartWith(users + name));
        }
    }
}
