using System.Text;

namespace SwarmNet.Protocol.Templates;

/// <summary>A function that templates can call besides text/template's own. Refuses with a <see cref="TemplateException"/>.</summary>
/// <param name="args">Its arguments, at least one.</param>
public delegate object? TemplateFunction(IReadOnlyList<object?> args);

/// <summary>A parsed template of Go's text/template (all but define, block and template), run on one object after another.</summary>
public sealed class Template
{
    private readonly string _source;
    private readonly string _name;
    private readonly IReadOnlyDictionary<string, TemplateFunction> _functions;
    private readonly TemplateBudget _budget;
    private readonly List<TemplateNode> _nodes;

    private Template(string source, IReadOnlyDictionary<string, TemplateFunction> functions, TemplateBudget budget, string name)
    {
        (_source, _functions, _budget, _name) = (source, functions, budget, name);
        _nodes = TemplateParser.Parse(source, name, budget, function => functions.ContainsKey(function) || TemplateFunctions.Exists(function));
    }

    /// <summary>Reads a template.</summary>
    /// <param name="source">Its text.</param>
    /// <param name="functions">What it can call besides text/template's own.</param>
    /// <param name="budget">What reading and running it may use up.</param>
    /// <param name="name">Its name in messages.</param>
    /// <exception cref="TemplateException">It is none.</exception>
    public static Template Parse(string source, IReadOnlyDictionary<string, TemplateFunction> functions, TemplateBudget budget, string name = "") =>
        new(source, functions, budget, name);

    /// <summary>Runs the template.</summary>
    /// <param name="data">The dot: an <see cref="ITemplateObject"/>, or a simpler value.</param>
    /// <param name="output">Takes the text, also what came before an error.</param>
    /// <exception cref="TemplateException">It asks for what is not there, or for too much.</exception>
    public void Execute(object? data, StringBuilder output)
    {
        var scope = new TemplateScope(null);
        scope.Declare("$", data);
        new TemplateRun(_functions, output, _budget, Error).Run(_nodes, data, scope);
    }

    private TemplateException Error(int position, string at, string message)
    {
        var before = _source.AsSpan(0, position);
        var line = before.Count('\n') + 1;
        var column = position - (before.LastIndexOf('\n') + 1);
        return new TemplateException(string.Create(
            System.Globalization.CultureInfo.InvariantCulture, $"template: {_name}:{line}:{column}: executing {TemplateText.Quote(_name)} at <{at}>: {message}"));
    }
}
