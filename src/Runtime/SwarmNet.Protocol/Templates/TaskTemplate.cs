using System.Text;

namespace SwarmNet.Protocol.Templates;

/// <summary>
/// The templates in a service's specification (environment, mounts, hostname) and in its secrets and configs, as one task fills them in (SwarmKit's <c>template</c>):
/// <c>.Service.ID .Name .Labels</c>, <c>.Node.ID .Hostname .Platform.OS .Platform.Architecture</c>, <c>.Task.ID .Name .Slot</c> and the function <c>join</c>.
/// Managers run them with a made-up task, so mistakes are refused where the service is made.
/// </summary>
public sealed class TaskTemplate
{
    private const long MaxSteps = 1_000_000;
    private const long MaxCharacters = 8 << 20;

    private readonly TemplateBudget _budget = new(MaxSteps, MaxCharacters);
    private readonly Dictionary<string, TemplateFunction> _functions;
    private readonly TemplateStruct _context;

    /// <summary>For the task on the node.</summary>
    /// <param name="task">The task.</param>
    /// <param name="node">The node; null = not known yet, its names are empty.</param>
    /// <param name="functions">Further functions of one text, such as <c>env</c> in configs; they refuse with a <see cref="TemplateException"/>.</param>
    public TaskTemplate(Task task, NodeDescription? node, IReadOnlyDictionary<string, Func<string, string>>? functions = null)
    {
        _functions = new Dictionary<string, TemplateFunction>(StringComparer.Ordinal) { ["join"] = Join };
        foreach (var (name, function) in functions ?? new Dictionary<string, Func<string, string>>())
        {
            _functions[name] = args => args.Count == 1 ? function(Text(name, args[0])) : throw new TemplateException($"wrong number of args for {name}: want 1 got {args.Count}");
        }

        var slot = task.Slot != 0 ? task.Slot.ToString(System.Globalization.CultureInfo.InvariantCulture) : task.NodeId;
        _context = new TemplateStruct(functions is null ? "*template.Context" : "*template.PayloadContext")
        {
            ["Service"] = new TemplateStruct("struct { ID string; Name string; Labels map[string]string }")
            {
                ["ID"] = task.ServiceId,
                ["Name"] = task.ServiceAnnotations?.Name ?? "",
                ["Labels"] = new TemplateMap(task.ServiceAnnotations?.Labels ?? []),
            },
            ["Node"] = new TemplateStruct("struct { ID string; Hostname string; Platform template.Platform }")
            {
                ["ID"] = task.NodeId,
                ["Hostname"] = node?.Hostname ?? "",
                ["Platform"] = new TemplateStruct("template.Platform")
                {
                    ["Architecture"] = node?.Platform?.Architecture ?? "",
                    ["OS"] = node?.Platform?.Os ?? "",
                },
            },
            ["Task"] = new TemplateStruct("struct { ID string; Name string; Slot string }") { ["ID"] = task.Id, ["Name"] = NameOf(task), ["Slot"] = slot },
        };
    }

    /// <summary>A task's name, which is its container's too: its own, else service, slot or node, and task id.</summary>
    public static string NameOf(Task task) => task.Annotations?.Name is { Length: > 0 } name ? name
        : $"{task.ServiceAnnotations?.Name}.{(task.Slot != 0 ? task.Slot.ToString(System.Globalization.CultureInfo.InvariantCulture) : task.NodeId)}.{task.Id}";

    /// <summary>The text with its templates filled in. All texts of one object together may do so much and no more.</summary>
    /// <exception cref="TemplateException">Go's message for what is wrong.</exception>
    public string Expand(string text)
    {
        if (!text.Contains("{{", StringComparison.Ordinal))
        {
            return text;
        }

        var output = new StringBuilder();
        Template.Parse(text, _functions, _budget, "expansion").Execute(_context, output);
        return output.ToString();
    }

    /// <summary>An entry <c>NAME=TEXT</c> of the environment: only the text is a template.</summary>
    /// <exception cref="TemplateException">Go's message for what is wrong.</exception>
    public string ExpandVariable(string entry) => entry.IndexOf('=', StringComparison.Ordinal) is >= 0 and var equals
        ? entry[..(equals + 1)] + Expand(entry[(equals + 1)..]) : entry;

    private static string Text(string function, object? value) =>
        value as string ?? throw new TemplateException($"wrong type for value; expected string; got {TemplateValue.TypeName(value)} in call of {function}");

    private string Join(IReadOnlyList<object?> args)
    {
        var texts = args.Select(arg => Text("join", arg)).ToList();
        _budget.Make(texts.Skip(1).Sum(text => (long)texts[0].Length + text.Length));
        return string.Join(texts[0], texts.Skip(1));
    }
}
