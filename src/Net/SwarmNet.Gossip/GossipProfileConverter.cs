using System.ComponentModel;
using System.Globalization;

namespace SwarmNet.Gossip;

/// <summary>Lets the configuration binder read <c>Profile=Fast</c>.</summary>
internal sealed class GossipProfileConverter : TypeConverter
{
    public override bool CanConvertFrom(ITypeDescriptorContext? context, Type sourceType) => sourceType == typeof(string);

    public override object? ConvertFrom(ITypeDescriptorContext? context, CultureInfo? culture, object value) =>
        value is string name ? GossipProfile.Parse(name) : base.ConvertFrom(context, culture, value);
}
