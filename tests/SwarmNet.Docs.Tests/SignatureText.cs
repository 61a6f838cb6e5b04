using System.Collections.Immutable;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;

namespace SwarmNet.Docs.Tests;

/// <summary>Spells the types and signatures of an assembly's metadata. A reference and its definition get the same text.</summary>
internal sealed class SignatureText(MetadataReader metadata) : ISignatureTypeProvider<string, object?>
{
    internal string Type(EntityHandle handle) => handle.Kind switch
    {
        HandleKind.TypeDefinition => GetTypeFromDefinition(metadata, (TypeDefinitionHandle)handle, 0),
        HandleKind.TypeReference => GetTypeFromReference(metadata, (TypeReferenceHandle)handle, 0),
        _ => GetTypeFromSpecification(metadata, null, (TypeSpecificationHandle)handle, 0),
    };

    /// <summary>The type without its type arguments.</summary>
    internal string OpenType(EntityHandle handle) => Type(handle).Split('[')[0];

    /// <summary>The type arguments of a generic type; none for any other.</summary>
    internal ImmutableArray<string> TypeArguments(EntityHandle handle)
    {
        if (handle.Kind != HandleKind.TypeSpecification)
        {
            return [];
        }

        var decoder = new SignatureDecoder<string, object?>(this, metadata, null);
        var blob = metadata.GetBlobReader(metadata.GetTypeSpecification((TypeSpecificationHandle)handle).Signature);
        blob.ReadSignatureTypeCode(); // An instantiation, followed by the generic type.
        decoder.DecodeType(ref blob);
        var arguments = new string[blob.ReadCompressedInteger()];
        for (var i = 0; i < arguments.Length; i++)
        {
            arguments[i] = decoder.DecodeType(ref blob);
        }

        return [.. arguments];
    }

    internal string Forwarded(ExportedTypeHandle handle)
    {
        var type = metadata.GetExportedType(handle);
        return type.Implementation.Kind == HandleKind.ExportedType
            ? $"{Forwarded((ExportedTypeHandle)type.Implementation)}+{metadata.GetString(type.Name)}"
            : Qualified(type.Namespace, type.Name);
    }

    internal string Member(string type, StringHandle name, BlobHandle signature)
    {
        var decoder = new SignatureDecoder<string, object?>(this, metadata, null);
        var blob = metadata.GetBlobReader(signature);
        var isField = metadata.GetBlobReader(signature).ReadSignatureHeader().Kind == SignatureKind.Field;
        var text = isField ? $": {decoder.DecodeFieldSignature(ref blob)}" : Method(decoder.DecodeMethodSignature(ref blob));
        return $"{type}.{metadata.GetString(name)}{text}";
    }

    public string GetTypeFromDefinition(MetadataReader reader, TypeDefinitionHandle handle, byte rawTypeKind)
    {
        var type = reader.GetTypeDefinition(handle);
        return type.IsNested ? $"{Type(type.GetDeclaringType())}+{reader.GetString(type.Name)}" : Qualified(type.Namespace, type.Name);
    }

    public string GetTypeFromReference(MetadataReader reader, TypeReferenceHandle handle, byte rawTypeKind)
    {
        var type = reader.GetTypeReference(handle);
        var isNested = type.ResolutionScope.Kind == HandleKind.TypeReference;
        return isNested ? $"{Type(type.ResolutionScope)}+{reader.GetString(type.Name)}" : Qualified(type.Namespace, type.Name);
    }

    public string GetTypeFromSpecification(
        MetadataReader reader, object? genericContext, TypeSpecificationHandle handle, byte rawTypeKind) =>
        reader.GetTypeSpecification(handle).DecodeSignature(this, genericContext);

    public string GetPrimitiveType(PrimitiveTypeCode typeCode) => typeCode.ToString();

    public string GetGenericInstantiation(string genericType, ImmutableArray<string> typeArguments) =>
        $"{genericType}[{string.Join(", ", typeArguments)}]";

    public string GetGenericTypeParameter(object? genericContext, int index) => $"!{index}";

    public string GetGenericMethodParameter(object? genericContext, int index) => $"!!{index}";

    public string GetSZArrayType(string elementType) => $"{elementType}[]";

    public string GetArrayType(string elementType, ArrayShape shape) => $"{elementType}[rank {shape.Rank}]";

    public string GetByReferenceType(string elementType) => $"{elementType}&";

    public string GetPointerType(string elementType) => $"{elementType}*";

    public string GetPinnedType(string elementType) => elementType;

    public string GetFunctionPointerType(MethodSignature<string> signature) => $"{signature.Header.CallingConvention}*{Method(signature)}";

    public string GetModifiedType(string modifier, string unmodifiedType, bool isRequired) =>
        $"{unmodifiedType} {(isRequired ? "modreq" : "modopt")}({modifier})";

    private static string Method(MethodSignature<string> method)
    {
        var arity = method.GenericParameterCount == 0 ? "" : $"`{method.GenericParameterCount}";
        return $"{arity}({string.Join(", ", method.ParameterTypes)}): {method.ReturnType}";
    }

    private string Qualified(StringHandle space, StringHandle name) =>
        $"{metadata.GetString(space)}.{metadata.GetString(name)}".TrimStart('.');
}
