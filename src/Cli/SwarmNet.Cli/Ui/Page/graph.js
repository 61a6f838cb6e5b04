// Callers on the left, those they call on the right. The same edges give the same picture, whatever their counts.
import { svg } from './dom.js';
import { layers } from './layers.js';
import { address } from './route.js';
import { services } from './swarm.js';
import { compare, count } from './words.js';

const [width, height, gap, rowStep, margin, head] = [130, 46, 64, 68, 28, 9];

export function graph(edges) {
  const boxes = new Map();
  const box = (id, side) => {
    const key = id === 'outside' ? side : id;
    if (!boxes.has(key)) boxes.set(key, { service: services.get(id), name: services.get(id)?.Name ?? id, ports: new Set(), isLast: key === 'outbound' });
    return boxes.get(key);
  };
  const arrows = [...Map.groupBy(edges, edge => `${edge.From} ${edge.To}`)].sort(([a], [b]) => compare(a, b)).map(([, same]) => ({
    from: box(same[0].From, 'inbound'),
    to: box(same[0].To, 'outbound'),
    connections: same.reduce((sum, edge) => sum + edge.Connections, 0),
  }));
  edges.forEach(edge => box(edge.To, 'outbound').ports.add(edge.Port ? `:${edge.Port}` : edge.Protocol));

  const columns = layers([...boxes.values()], arrows.filter(({ from, to }) => from !== to));
  const wide = columns.length * (width + gap) - gap + 2 * margin;
  const high = (Math.max(...columns.map(column => column.length)) - 1) * rowStep + height + 2 * margin;
  columns.flat().forEach(stop => Object.assign(stop, { x: margin + stop.column * (width + gap), y: high / 2 + stop.row * rowStep }));
  return svg('svg', { viewBox: `0 0 ${wide} ${high}`, width: wide, role: 'group', 'aria-label': 'Graph of the table below' }, arrows.map(drawArrow), [...boxes.values()].map(drawBox));
}

function drawArrow({ from, to, stops, connections }) {
  // One that leads back, or to its own box, arrives from the right, below those that leave there.
  const [x, y, direction] = to.column > from.column ? [to.x, to.y, 1] : [to.x + width, to.y + 13, -1];
  const path = from === to ? `M${x} ${y - 26}c30 0 30 26 ${head} 26` : through(stops, y - to.y, direction);
  return svg('g', { class: 'arrow' },
    svg('title', {}, `${from.name} → ${to.name}: ${count(connections, 'connection')}`),
    svg('path', { d: path, 'stroke-width': Math.min(1 + Math.log10(connections + 1), 5) }),
    svg('polygon', { points: `${x},${y} ${x - head * direction},${y - 5} ${x - head * direction},${y + 5}` }));
}

const through = (stops, lower, direction) => stops.slice(1).map(({ x, y }, i) => {
  const [x1, y1, x2, y2] = [x - gap + (direction < 0 ? head : 0), stops[i].y + lower, x - (direction > 0 ? head : 0), y + lower];
  return `${i ? 'L' : 'M'}${x1} ${y1}C${(x1 + x2) / 2} ${y1} ${(x1 + x2) / 2} ${y2} ${x2} ${y2}`;
}).join('');

const drawBox = ({ service, name, ports, x, y }) => svg(service ? 'a' : 'g', { class: `box ${service ? service.Trouble && 'bad' : 'outside'}`, href: service && address(service.ID) },
  svg('title', {}, service?.Trouble || name),
  svg('rect', { x, y: y - height / 2, width, height, rx: service ? 8 : height / 2 }),
  svg('text', { x: x + width / 2, y: ports.size ? y - 8 : y }, service?.Trouble && '! ', name.length > 15 ? `…${name.slice(-14)}` : name),
  svg('text', { x: x + width / 2, y: y + 10, class: 'ports' }, [...ports].sort(compare).slice(0, 2).join(' '), ports.size > 2 && ' …'));
