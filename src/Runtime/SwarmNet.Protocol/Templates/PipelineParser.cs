namespace SwarmNet.Protocol.Templates;

/// <summary>Reads what an action says: declarations, commands joined by pipes, and their operands.</summary>
internal sealed class PipelineParser(TemplateReader reader, Func<string, bool> isFunction)
{
    private readonly TemplateReader _reader = reader;

    public Pipeline ParsePipeline(bool closing)
    {
        var (variables, declares) = ParseDeclaration();
        var commands = new List<PipelineCommand>();
        while (true)
        {
            var operands = new List<Operand>();
            while (true)
            {
                _reader.SkipBlanks();
                if (!_reader.HasMore || _reader.Current is '|' or ')')
                {
                    break;
                }

                operands.Add(ParseOperand());
            }

            if (operands.Count == 0)
            {
                throw _reader.Error("missing value for command");
            }

            commands.Add(new PipelineCommand(operands));
            if (_reader.HasMore && _reader.Current == '|')
            {
                _reader.At++;
                continue;
            }

            if (closing != (_reader.HasMore && _reader.Current == ')'))
            {
                throw _reader.Error(closing ? "unclosed left paren" : "unexpected right paren");
            }

            return new Pipeline(variables, declares, commands);
        }
    }

    private (string[] Variables, bool Declares) ParseDeclaration()
    {
        _reader.SkipBlanks();
        var text = _reader.Rest;
        if (text.Length == 0 || text[0] != '$')
        {
            return ([], false);
        }

        // One or two names: no need to look through a long action at each of its parentheses.
        const int MaxNames = 200;
        var assign = text[..Math.Min(text.Length, MaxNames)].IndexOf('=');
        if (assign < 0)
        {
            return ([], false);
        }

        var declares = text[assign - 1] == ':';
        var names = text[..(declares ? assign - 1 : assign)].ToString().Split(',', StringSplitOptions.TrimEntries);
        if (!names.All(name => name.Length > 0 && name[0] == '$' && name.Skip(1).All(TemplateReader.IsName)))
        {
            return ([], false);
        }

        _reader.At += assign + 1;
        return (names, declares);
    }

    private Operand ParseOperand()
    {
        _reader.Step();
        var start = _reader.At;
        var c = _reader.Current;
        Operand operand;
        switch (c)
        {
            case '.':
                operand = new Operand.Dot(start);
                if (_reader.Rest is not [_, var first, ..] || !TemplateReader.IsName(first))
                {
                    _reader.At++;
                    return operand;
                }

                break;
            case '$':
                _reader.At++;
                operand = new Operand.Variable("$" + _reader.Name(), start);
                break;
            case '(':
                _reader.At++;
                _reader.Enter();
                operand = new Operand.Group(ParsePipeline(closing: true), start);
                _reader.Leave();
                _reader.At++;
                break;
            case '"' or '`':
                return new Operand.Literal(_reader.StringLiteral(c), start);
            case '\'':
                return new Operand.Literal(_reader.Character(), start);
            case '-' or '+' or (>= '0' and <= '9'):
                return new Operand.Literal(_reader.Number(), start);
            default:
                if (!TemplateReader.IsName(c))
                {
                    throw _reader.Error($"unexpected bad character U+{(int)c:X4} '{c}' in command");
                }

                var word = _reader.Name();
                return word switch
                {
                    "true" => new Operand.Literal(true, start),
                    "false" => new Operand.Literal(false, start),
                    "nil" => new Operand.Literal(null, start),
                    _ => isFunction(word) ? new Operand.Function(word, start) : throw _reader.Error($"function \"{word}\" not defined"),
                };
        }

        var names = new List<string>();
        while (_reader.Rest is ['.', var next, ..] && TemplateReader.IsName(next))
        {
            _reader.At++;
            names.Add(_reader.Name());
        }

        return names.Count == 0 ? operand : new Operand.Fields(operand, [.. names], start);
    }
}
