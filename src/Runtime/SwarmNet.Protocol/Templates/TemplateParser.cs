namespace SwarmNet.Protocol.Templates;

/// <summary>Reads Go's text/template, all but define, block and template.</summary>
internal sealed class TemplateParser
{
    private readonly TemplateReader _reader;
    private readonly PipelineParser _pipelines;
    private int _loops;

    private TemplateParser(TemplateReader reader, Func<string, bool> isFunction) => (_reader, _pipelines) = (reader, new PipelineParser(reader, isFunction));

    public static List<TemplateNode> Parse(string source, string name, TemplateBudget budget, Func<string, bool> isFunction)
    {
        var reader = new TemplateReader(source, name, budget);
        var (nodes, end) = new TemplateParser(reader, isFunction).ParseList();
        return end.Length == 0 ? nodes : throw reader.Error($"unexpected {{{{{end}}}}}");
    }

    private (List<TemplateNode> Nodes, string End) ParseList()
    {
        var nodes = new List<TemplateNode>();
        while (true)
        {
            _reader.Step();
            var isAction = _reader.NextAction(out var text, out var trimAfter);
            Text(nodes, text);
            if (!isAction)
            {
                return (nodes, "");
            }

            if (_reader.Rest.StartsWith("/*"))
            {
                _reader.CloseAction(trimAfter);
                continue;
            }

            var keyword = _reader.Keyword();
            switch (keyword)
            {
                case "end":
                    _reader.CloseAction(trimAfter);
                    return (nodes, "end");
                case "else":
                    var chained = _reader.HasMore;
                    if (!chained)
                    {
                        _reader.CloseAction(trimAfter);
                    }

                    return (nodes, chained ? "else if" : "else");
                case "if" or "with" or "range":
                    nodes.Add(ParseBlock(keyword, trimAfter));
                    break;
                case "break" or "continue":
                    if (_loops == 0)
                    {
                        throw _reader.Error($"{{{{{keyword}}}}} outside {{{{range}}}}");
                    }

                    _reader.CloseAction(trimAfter);
                    nodes.Add(new TemplateNode.LoopExit(keyword == "break"));
                    break;
                default:
                    var pipe = _pipelines.ParsePipeline(closing: false);
                    _reader.CloseAction(trimAfter);
                    nodes.Add(new TemplateNode.Action(pipe));
                    break;
            }
        }
    }

    private TemplateNode ParseBlock(string keyword, bool trimAfter)
    {
        _reader.Enter();
        var pipe = _pipelines.ParsePipeline(closing: false);
        _reader.CloseAction(trimAfter);
        var loop = keyword == "range" ? 1 : 0;
        _loops += loop;
        var (body, end) = ParseList();
        _loops -= loop;
        List<TemplateNode> otherwise = [];
        if (end == "else")
        {
            (otherwise, end) = ParseList();
        }
        else if (end == "else if")
        {
            _reader.SkipBlanks();
            var next = _reader.Keyword();
            if (next is not ("if" or "with"))
            {
                throw _reader.Error("unexpected token in {{else}}");
            }

            var trims = _reader.TrimsAfter();
            otherwise = [ParseBlock(next, trims)];
            _reader.Leave();
            return Block(keyword, pipe, body, otherwise);
        }

        if (end != "end")
        {
            throw _reader.Error("unexpected EOF");
        }

        _reader.Leave();
        return Block(keyword, pipe, body, otherwise);
    }

    private static TemplateNode Block(string keyword, Pipeline pipe, List<TemplateNode> body, List<TemplateNode> otherwise) => keyword switch
    {
        "if" => new TemplateNode.If(pipe, body, otherwise),
        "with" => new TemplateNode.With(pipe, body, otherwise),
        _ => new TemplateNode.Range(pipe, body, otherwise),
    };

    private static void Text(List<TemplateNode> nodes, string text)
    {
        if (text.Length > 0)
        {
            nodes.Add(new TemplateNode.TextPart(text));
        }
    }
}
