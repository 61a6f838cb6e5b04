using System.ComponentModel;
using System.Reflection;
using System.Text.RegularExpressions;
using SwarmNet.Engine.Containers;

namespace SwarmNet.Docs.Tests;

public sealed class EngineReadmeTests
{
    [Test]
    public void Every_public_type_is_mentioned_or_hidden()
    {
        var readme = Package.All.Single(package => package.Id == "SwarmNet.Engine").Readme;
        var missing = typeof(ContainerEngine).Assembly.GetExportedTypes()
            .Where(type => !type.IsNested && type.GetCustomAttribute<EditorBrowsableAttribute>()?.State != EditorBrowsableState.Never)
            .Select(type => type.Name.Split('`')[0])
            .Where(name => !Regex.IsMatch(readme, $@"\b{name}\b"));

        Assert.That(missing, Is.Empty);
    }
}
