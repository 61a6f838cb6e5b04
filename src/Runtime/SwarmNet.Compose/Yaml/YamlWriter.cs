using System.Globalization;
using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace SwarmNet.Compose.Yaml;

/// <summary>Writes a model so that readers of YAML 1.1 and 1.2 take every text for a text.</summary>
internal static partial class YamlWriter
{
    private static readonly string[] s_first = ["version", "name", "services", "networks", "volumes", "secrets", "configs"];
    private static readonly string[] s_port = ["name", "mode", "host_ip", "target", "published", "protocol"];

    /// <param name="model">The model.</param>
    /// <param name="escapeDollars">False if the model still has its variables.</param>
    /// <param name="asCompose">Whether to order sections and ports, and to write variables, as <c>docker compose config</c> does.</param>
    public static string Write(Node model, bool escapeDollars, bool asCompose = false)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var emitter = new Emitter(text, EmitterSettings.Default.WithIndentedSequences().WithNewLine("\n").WithMaxSimpleKeyLength(100));
        emitter.Emit(new StreamStart());
        emitter.Emit(new DocumentStart());
        Emit(model, asCompose && !escapeDollars ? [] : s_first);
        emitter.Emit(new DocumentEnd(isImplicit: true));
        emitter.Emit(new StreamEnd());
        return text.ToString();

        void Emit(Node node, string[] first)
        {
            switch (node.Kind)
            {
                case NodeKind.Map:
                    emitter.Emit(new MappingStart());
                    foreach (var (key, value) in node.Entries.OrderBy(entry => (uint)Array.IndexOf(first, entry.Key)))
                    {
                        emitter.Emit(Scalar(key, isPlain: false));
                        Emit(value, asCompose && key == "ports" ? s_port : []);
                    }

                    emitter.Emit(new MappingEnd());
                    break;
                case NodeKind.List:
                    emitter.Emit(new SequenceStart(AnchorName.Empty, TagName.Empty, isImplicit: true, SequenceStyle.Block));
                    foreach (var item in node.Items)
                    {
                        Emit(item, first);
                    }

                    emitter.Emit(new SequenceEnd());
                    break;
                case NodeKind.Scalar when asCompose && !escapeDollars && node.Text is ['$', ..] && !node.Text.Any(char.IsControl):
                    emitter.Emit(new Scalar(node.Text));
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
