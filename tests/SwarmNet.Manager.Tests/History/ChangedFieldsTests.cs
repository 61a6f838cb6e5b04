using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using SwarmNet.Manager.History;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Tests.History;

internal sealed class ChangedFieldsTests
{
    private static IEnumerable<string> Fields => ContainerSpec.Descriptor.Fields.InDeclarationOrder().Select(one => one.Name);

    [TestCaseSource(nameof(Fields))]
    public void Every_field_of_a_container_has_one_name_in_the_history(string name)
    {
        var before = new ServiceSpec { Annotations = new(), Task = new() { Container = new() }, Replicated = new() };
        var after = before.Clone();
        var field = ContainerSpec.Descriptor.FindFieldByName(name);
        switch (field.Accessor.GetValue(after.Task.Container))
        {
            case IDictionary map:
                map.Add("key", "value");
                break;
            case IList list:
                list.Add(Value(field));
                break;
            default:
                field.Accessor.SetValue(after.Task.Container, Value(field));
                break;
        }

        Assert.That(ChangedFields.Between(before, after), Has.Count.EqualTo(1));
    }

    private static object Value(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.String => "text",
        FieldType.Bool => true,
        FieldType.Int64 => 7L,
        FieldType.Enum => Enum.ToObject(field.EnumType.ClrType, 1),
        _ when field.MessageType.Name == "BoolValue" => true,
        _ => Filled(field.MessageType),
    };

    // An empty message may mean the same as none.
    private static IMessage Filled(MessageDescriptor type)
    {
        var message = type.Parser.ParseFrom(ByteString.Empty);
        var first = type.Fields.InDeclarationOrder()
            .First(field => field.FieldType is FieldType.String or FieldType.Bool or FieldType.Int64);
        if (first.Accessor.GetValue(message) is IList list)
        {
            list.Add(Value(first));
        }
        else
        {
            first.Accessor.SetValue(message, Value(first));
        }

        return message;
    }
}
