using System.Globalization;
using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace SwarmNet.Compose.Yaml;

/// <summary>Writes a model so that readers of YAML 1.1 and 1.2 take every text for a text.</summary>
internal static partial class YamlWriter
{
    private static readonly string[] s_first = ["version", "name", "services", "networks", "volumes", "secrets", "configs"];

    public static string Write(Node model, bool escapeDollars)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var emitter = new Emitter(text, EmitterSettings.Default.WithIndentedSequences().WithNewLine("\n").WithMaxSimpleKeyLength(100));
        emitter.Emit(new StreamStart());
        emitter.Emit(new DocumentStart());
        Emit(model);
        emitter.Emit(new DocumentEnd(isImplicit: true));
        emitter.Emit(new StreamEnd());
        return text.ToString();

        void Emit(Node node)
        {
            switch (node.Kind)
            {
                case NodeKind.Map:
                    emitter.Emit(new MappingStart());
                    foreach (var (key, value) in node.Entries.OrderBy(entry => ReferenceEquals(node, model) ? (uint)Array.IndexOf(s_first, entry.Key) : 0))
                    {
                        emitter.Emit(Scalar(key, isPlain: false));
                        Emit(value);
                    }

                    emitter.Emit(new MappingEnd());
                    break;
                case NodeKind.List:
                    emitter.Emit(new SequenceStart(AnchorName.Empty, TagName.Empty, isImplicit: true, SequenceStyle.Block));
                    foreach (var item in node.Items)
                    {
                        Emit(item);
                    }

                    emitter.Emit(new SequenceEnd());
                    break;
                case NodeKind.Scalar:
                    emitter.Emit(Scalar(escapeDollars ? node.Text!.Replace("$", "$$", StringComparison.Ordinal) : node.Text!, node.IsPlain));
                    break;
                default:
                    emitter.Emit(Scalar("null", isPlain: true));
                    break;
            }
        }
    }

    private static Scalar Scalar(string text, bool isPlain)
    {
        var style = (isPlain && Literal().IsMatch(text)) || SurelyText().IsMatch(text) ? ScalarStyle.Plain
            : Lines().IsMatch(text) ? ScalarStyle.Literal
            : ScalarStyle.DoubleQuoted;
        return new Scalar(AnchorName.Empty, TagName.Empty, text, style, isPlainImplicit: true, isQuotedImplicit: true);
    }

    [GeneratedRegex(@"\A-?[0-9A-Za-z][0-9A-Za-z.]*\z")]
    private static partial Regex Literal();

    // The emitter adds the quotes that syntax asks for, but not those that types do.
    [GeneratedRegex(@"\A(?!(?i:y|n|yes|no|on|off|true|false|null)\z)(-{0,2}[A-Za-z/]|[0-9]+[hms])[ -~]*\z")]
    private static partial Regex SurelyText();

    [GeneratedRegex(@"\A[!-~][ -~\n]*[!-~]\n\z")]
    private static partial Regex Lines();
}
