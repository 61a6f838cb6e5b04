// A layered drawing of a directed graph (Sugiyama, Tagawa and Toda, 1981), for some dozens of arrows.

/**
 * Columns of stops, each from top to bottom. A stop is a box, or a gap that an arrow passes through; it gets its `column`, and its `row` counted from the middle.
 * Each arrow { from, to } gets `stops`, from left to right. None may lead from a box to itself, or from one that `isLast`.
 */
export function layers(boxes, arrows) {
  const order = callersFirst(boxes, arrows);
  const spans = arrows.map(arrow => arrow.stops = [arrow.from, arrow.to].sort((a, b) => order.indexOf(a) - order.indexOf(b)));
  for (const box of order) box.column = Math.max(0, ...spans.filter(([, right]) => right === box).map(([left]) => left.column + 1));
  for (const box of order.filter(each => each.isLast)) box.column = Math.max(...order.map(each => each.column));

  // Who is called by nobody moves up to those it calls.
  for (const box of order.filter(each => each.column === 0)) {
    const called = spans.filter(([left]) => left === box).map(([, right]) => right.column);
    if (called.length) box.column = Math.min(...called) - 1;
  }

  for (const span of spans) span.splice(1, 0, ...Array.from({ length: span[1].column - span[0].column - 1 }, (_, i) => ({ column: span[0].column + 1 + i })));
  const columns = Object.values(Object.groupBy(new Set([...boxes, ...spans.flat()]), stop => stop.column));
  columns.forEach(numberRows);
  for (const side of [-1, 1, -1, 1, -1]) (side < 0 ? columns : columns.toReversed()).forEach(column => untangle(column, spans, side));
  return columns;
}

/** Depth first, from those that nobody calls: only an arrow that closes a circle goes against this order. */
function callersFirst(boxes, arrows) {
  const [order, seen] = [[], new Set()];
  const visit = box => {
    if (seen.has(box)) return;
    seen.add(box);
    arrows.filter(({ from }) => from === box).forEach(({ to }) => visit(to));
    order.unshift(box);
  };
  [...boxes.filter(box => !arrows.some(({ to }) => to === box)), ...boxes].forEach(visit);
  return order;
}

/** Sorts a column by the mean row of each stop's neighbours on one side. */
function untangle(column, spans, side) {
  for (const stop of column) {
    const rows = spans.filter(span => span.includes(stop)).flatMap(span => span[span.indexOf(stop) + side]?.row ?? []);
    if (rows.length) stop.row = rows.reduce((sum, row) => sum + row) / rows.length;
  }
  numberRows(column.sort((a, b) => a.row - b.row));
}

const numberRows = column => column.forEach((stop, i) => stop.row = i - (column.length - 1) / 2);
