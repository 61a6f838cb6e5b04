using System.Xml.Linq;

namespace SwarmNet.Perf.Growth;

/// <summary>Draws a subject's curves as SVG: a panel for each cost, side by side on one scale, both axes logarithmic.</summary>
internal sealed class Picture(Subject subject, int[] sizes, List<Curve> curves)
{
    // In pixels.
    private const int Left = 62;
    private const int Top = 70;
    private const int PanelWidth = 240;
    private const int PanelHeight = 250;
    private const int Gap = 52;
    private const int LineHeight = 19;
    private const int LegendTop = Top + PanelHeight + 60;

    private const string Ink = "#24292f";
    private const string Faint = "#656d76";
    private static readonly XNamespace Svg = "http://www.w3.org/2000/svg";

    /// <summary>Of Okabe and Ito's, which the colour-blind tell apart too.</summary>
    private static readonly string[] Colours = ["#0072b2", "#d55e00", "#009e73", "#cc79a7"];

    // Powers of ten of the seconds at the lower and the upper edge.
    private readonly int _lowest = (int)Math.Floor(Math.Log10(curves.SelectMany(static curve => curve.Points).Min(static point => point.Seconds)));
    private readonly int _highest = (int)Math.Floor(Math.Log10(curves.SelectMany(static curve => curve.Points).Max(static point => point.Seconds))) + 1;
    private readonly List<string> _workloads = [.. curves.Select(static curve => curve.Workload).Distinct()];

    /// <param name="machine">When and where it was measured.</param>
    public string Draw(string machine)
    {
        Cost[] costs = Enum.GetValues<Cost>();
        int width = Left + (costs.Length * (PanelWidth + Gap)) - (Gap / 3);
        int height = LegendTop + (LineHeight * curves.CountBy(static curve => curve.Cost).Max(static panel => panel.Value));
        XElement picture = Element("svg", ("viewBox", $"0 0 {width} {height}"), ("width", width), ("height", height), ("font-family", "sans-serif"), ("font-size", 12));
        picture.Add(
            new XElement(Svg + "title", subject.Title),
            Element("rect", ("width", width), ("height", height), ("fill", "#fff")),
            Text(14, 26, subject.Title, Ink, "start", ("font-size", 16), ("font-weight", "bold")),
            Text(width - 14, 26, machine, Faint, "end"),
            Decades().Select(power => Text(Left - 8, Y(power) + 4, Report.Time(Math.Pow(10, power)), Faint, "end")));
        foreach (Cost cost in costs)
        {
            XElement panel = Element("g", ("transform", $"translate({Left + ((int)cost * (PanelWidth + Gap))})"));
            panel.Add(Frame(cost), curves.Where(curve => curve.Cost == cost).Select(Plot));
            picture.Add(panel);
        }

        return picture + "\n";
    }

    private static XElement Element(string name, params (string Name, object Value)[] attributes) =>
        new(Svg + name, attributes.Select(static attribute => new XAttribute(attribute.Name, attribute.Value)));

    private static XElement Text(double x, double y, string text, string colour, string anchor, params (string, object)[] more)
    {
        XElement element = Element("text", [("x", x), ("y", y), ("fill", colour), ("text-anchor", anchor), .. more]);
        element.Add(text);
        return element;
    }

    private static XElement Line(IEnumerable<(double X, double Y)> points, string colour, double width, string dashes = "none") => Element(
        "polyline", ("points", string.Join(' ', points.Select(static point => $"{point.X},{point.Y}"))), ("fill", "none"), ("stroke", colour), ("stroke-width", width), ("stroke-dasharray", dashes));

    private IEnumerable<int> Decades() => Enumerable.Range(_lowest, _highest - _lowest + 1);

    private double X(int count) => Math.Round(PanelWidth * Math.Log((double)count / sizes[0]) / Math.Log((double)sizes[^1] / sizes[0]), 1);

    private double Y(double power) => Math.Round(Top + (PanelHeight * (_highest - power) / (_highest - _lowest)), 1);

    private IEnumerable<XElement> Frame(Cost cost)
    {
        // A cost in proportion to the number, from the lower left corner.
        double decades = Math.Min(Math.Log10((double)sizes[^1] / sizes[0]), _highest - _lowest);
        return
        [
            Text(0, Top - 12, subject.TitleOf(cost), Ink, "start", ("font-size", 14)),
            .. Decades().Select(power => Line([(0, Y(power)), (PanelWidth, Y(power))], "#e6e8eb", 1)),
            Line([(0, Y(_lowest)), (X((int)(sizes[0] * Math.Pow(10, decades))), Y(_lowest + decades))], "#c4c9cf", 1),
            Text(PanelWidth, Y(_lowest) - 6, cost == Cost.Load ? "grey: in proportion" : "", Faint, "end", ("font-size", 11)),
            .. sizes.Select(size => Text(X(size), Top + PanelHeight + 18, $"{size:#,0}", Faint, "middle")),
            Text(PanelWidth / 2, Top + PanelHeight + 35, subject.Name, Faint, "middle"),
        ];
    }

    /// <summary>A curve and its line of the legend. A change by the whole list is dashed.</summary>
    private IEnumerable<XElement> Plot(Curve curve, int row)
    {
        string colour = Colours[_workloads.IndexOf(curve.Workload) % Colours.Length];
        string dashes = curve.Way == Trial.WholeList ? "5 4" : "none";
        List<(double X, double Y)> points = curve.Points.ConvertAll(point => (X(point.Count), Y(Math.Log10(point.Seconds))));
        double legend = LegendTop + (row * LineHeight);
        return
        [
            Line(points, colour, 2, dashes),
            .. points.Select(point => Element("circle", ("cx", point.X), ("cy", point.Y), ("r", 3), ("fill", colour))),
            Line([(0, legend - 4), (23, legend - 4)], colour, 2, dashes),
            Text(30, legend, curve.Name, Ink, "start"),
        ];
    }
}
