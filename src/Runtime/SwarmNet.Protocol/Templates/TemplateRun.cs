using System.Text;

namespace SwarmNet.Protocol.Templates;

/// <summary>One run of a template.</summary>
/// <param name="functions">The caller's functions.</param>
/// <param name="output">Takes the text.</param>
/// <param name="budget">What it may use up.</param>
/// <param name="error">Makes a refusal: position in the source, the operand, what was wrong.</param>
internal sealed class TemplateRun(
    IReadOnlyDictionary<string, TemplateFunction> functions, StringBuilder output, TemplateBudget budget, Func<int, string, string, TemplateException> error)
{
    internal enum LoopState
    {
        None,
        Break,
        Continue,
    }

    public LoopState Run(List<TemplateNode> nodes, object? dot, TemplateScope scope)
    {
        foreach (var node in nodes)
        {
            budget.Step();
            var state = LoopState.None;
            switch (node)
            {
                case TemplateNode.TextPart text:
                    Write(text.Text);
                    break;
                case TemplateNode.Action action:
                    var value = Evaluate(action.Pipe, dot, scope);
                    if (action.Pipe.Variables.Length == 0)
                    {
                        Write(TemplateValue.Print(value));
                    }

                    break;
                case TemplateNode.If condition:
                    var branch = new TemplateScope(scope);
                    state = Run(TemplateValue.IsTrue(Evaluate(condition.Condition, dot, branch)) ? condition.Then : condition.Else, dot, branch);
                    break;
                case TemplateNode.With with:
                    var body = new TemplateScope(scope);
                    var inner = Evaluate(with.Value, dot, body);
                    state = TemplateValue.IsTrue(inner) ? Run(with.Body, inner, body) : Run(with.Else, dot, body);
                    break;
                case TemplateNode.Range range:
                    state = RunRange(range, dot, scope);
                    break;
                case TemplateNode.LoopExit exit:
                    return exit.IsBreak ? LoopState.Break : LoopState.Continue;
                default:
                    break;
            }

            if (state != LoopState.None)
            {
                return state;
            }
        }

        return LoopState.None;
    }

    private void Write(string text)
    {
        budget.Make(text.Length);
        output.Append(text);
    }

    private LoopState RunRange(TemplateNode.Range range, object? dot, TemplateScope scope)
    {
        var any = false;
        var names = range.Over.Variables;
        foreach (var (key, value) in TemplateValue.Items(Evaluate(range.Over with { Variables = [] }, dot, scope)))
        {
            any = true;
            budget.Step();
            var body = new TemplateScope(scope);
            for (var i = 0; i < names.Length; i++)
            {
                Set(range.Over, names[i], i == names.Length - 1 ? value : key, body);
            }

            if (Run(range.Body, value, body) == LoopState.Break)
            {
                break;
            }
        }

        // A break in the else part ends the loop around this one.
        return any ? LoopState.None : Run(range.Else, dot, new TemplateScope(scope));
    }

    private object? Evaluate(Pipeline pipe, object? dot, TemplateScope scope)
    {
        object? value = null;
        for (var i = 0; i < pipe.Commands.Count; i++)
        {
            value = Evaluate(pipe.Commands[i], dot, scope, i > 0, value);
        }

        foreach (var name in pipe.Variables)
        {
            Set(pipe, name, value, scope);
        }

        return value;
    }

    private void Set(Pipeline pipe, string name, object? value, TemplateScope scope)
    {
        if (pipe.Declares)
        {
            scope.Declare(name, value);
        }
        else if (!scope.TryAssign(name, value))
        {
            throw error(pipe.Commands[0].Operands[0].Position, name, $"undefined variable: {name}");
        }
    }

    private object? Evaluate(PipelineCommand command, object? dot, TemplateScope scope, bool piped, object? final)
    {
        var first = command.Operands[0];
        if (first is Operand.Function function)
        {
            var args = command.Operands.Skip(1).Select(operand => Value(operand, dot, scope));
            return Call(function, piped ? args.Append(final) : args);
        }

        if (command.Operands.Count == 2 && !piped && first is Operand.Fields { Of: Operand.Dot, Names: [var method] } && dot is ITemplateObject item
            && item.TryCall(method, Value(command.Operands[1], dot, scope), out var result))
        {
            return result;
        }

        return command.Operands.Count == 1 && !piped
            ? Value(first, dot, scope)
            : throw error(first.Position, Source(first), "can't give argument to non-function " + Source(first));
    }

    /// <summary>Calls a function; <c>and</c> and <c>or</c> evaluate no further than they must.</summary>
    private object? Call(Operand.Function function, IEnumerable<object?> operands)
    {
        var args = new List<object?>();
        foreach (var arg in operands)
        {
            args.Add(arg);
            if (function.Name is "and" or "or" && TemplateValue.IsTrue(arg) == (function.Name == "or"))
            {
                break;
            }
        }

        if (args.Count == 0)
        {
            throw error(function.Position, function.Name, $"wrong number of args for {function.Name}: want at least 1 got 0");
        }

        if (function.Name is "and" or "or")
        {
            return args[^1];
        }

        try
        {
            // Long texts cost time to compare, and to keep.
            budget.Step(args.Sum(arg => arg is string text ? 1L + (text.Length / 256) : 1));
            var result = functions.TryGetValue(function.Name, out var own) ? own(args) : TemplateFunctions.Call(function.Name, args, budget);
            budget.Make(result is string made ? made.Length : 0);
            return result;
        }
        catch (TemplateException refusal)
        {
            throw error(function.Position, function.Name, refusal.Message);
        }
    }

    private object? Value(Operand operand, object? dot, TemplateScope scope)
    {
        budget.Step();
        return operand switch
        {
            Operand.Dot => dot,
            Operand.Literal literal => literal.Value,
            Operand.Variable variable => scope.TryGet(variable.Name, out var value)
                ? value
                : throw error(variable.Position, variable.Name, $"undefined variable: {variable.Name}"),
            Operand.Group group => Evaluate(group.Inner, dot, scope),
            Operand.Fields fields => Fields(fields, Value(fields.Of, dot, scope)),
            Operand.Function function => Call(function, []),
            _ => null,
        };
    }

    private object? Fields(Operand.Fields fields, object? value)
    {
        foreach (var name in fields.Names)
        {
            budget.Step();
            try
            {
                value = value is ITemplateObject item ? item.Field(name)
                    : throw new TemplateException($"can't evaluate field {name} in type {TemplateValue.TypeName(value)}");
            }
            catch (TemplateException refusal)
            {
                throw error(fields.Position, "." + string.Join('.', fields.Names), refusal.Message);
            }
        }

        return value;
    }

    private static string Source(Operand operand) => operand switch
    {
        Operand.Fields fields => "." + string.Join('.', fields.Names),
        Operand.Variable variable => variable.Name,
        Operand.Literal { Value: string text } => TemplateText.Quote(text),
        Operand.Literal literal => TemplateValue.Print(literal.Value),
        _ => ".",
    };
}
