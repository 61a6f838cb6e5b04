using System.Reflection;
using Google.Protobuf.Reflection;
using SwarmNet.EngineApi;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Certificates;
using SwarmNet.Protocol;

namespace SwarmNet.Features;

/// <summary>Each gRPC method and each label belongs either to the core or to one feature.</summary>
public sealed class FeatureEntryTests
{
    [Test]
    public void The_features_declare_roles_for_exactly_the_methods_that_they_serve()
    {
        var served =
            from type in typeof(FeatureList).Assembly.GetTypes().Concat(typeof(DaemonFeature).Assembly.GetTypes())
            let generated = type.GetCustomAttribute<global::Grpc.Core.BindServiceMethodAttribute>()?.BindType
            where generated is not null
            from method in ((ServiceDescriptor)generated.GetProperty("Descriptor")!.GetValue(null)!).Methods
            select $"/{method.Service.FullName}/{method.Name}";
        var roles = CallRoles.With(TestFeatures.All);
        Assert.That(roles.Keys.Except(CallRoles.With([]).Keys), Is.EquivalentTo(served));
        Assert.That(roles["/swarmnet.v1.TunnelBroker/RequestTunnel"], Is.EqualTo([SwarmRoles.Manager]));
    }

    [Test]
    public void Every_label_that_users_set_has_one_owner()
    {
        var owned = TestFeatures.All.SelectMany(feature => feature.Labels).ToList();
        var others = KnownLabels.All.Except(owned).Where(label => LabelRegistry.FindMeant(label.Name) is not null);
        Assert.That(owned, Is.Unique);
        Assert.That(
            others.Select(label => label.Name[LabelRegistry.Prefix.Length..]), Is.EquivalentTo(CoreLabels.Names),
            "list a new label in its feature's Labels");
    }
}
