using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Tests.Projects;

public sealed class ProjectModelTests
{
    [Test]
    public void Short_forms_and_values_without_quotes_are_read()
    {
        var model = ProjectModel.Of(ComposeProject.Parse(
            """
            services:
              db: {image: 5, restart: no}
              web:
                build: .
                attach: no
                expose: [80]
                environment: {PORT: 80, DEBUG: true, UNSET: }
                depends_on: {db: {condition: service_started, restart: yes}}
                networks: [edge]
                volumes: ['data:/d:nocopy', /tmp]
                secrets: [{source: key, uid: 1, mode: 0440}]
            networks: {edge: }
            volumes: {data: {external: true}, ram: {driver_opts: {size: 1, o: }}}
            secrets: {key: {file: /key}}
            """,
            new() { Name = "shop", Environment = _ => null, HasComposeMeaning = true }));

        var (db, web) = (model.Services["db"], model.Services["web"]);
        Assert.That(db is { Image: "5", Restart: "no", Attach: true, Build: null, Volumes: [] });
        Assert.That(web is { Build: not null, Attach: false, Expose: ["80"], Secrets: [{ Uid: "1", Mode: not null }] });
        Assert.That(web.Volumes is [{ Source: "data", Volume.Nocopy: true }, { Type: "volume", Source: null }]);
        Assert.That((web.Environment["PORT"], web.DependsOn["db"].Restart, model.Volumes["data"].External), Is.EqualTo(("80", true, true)));
    }
}
