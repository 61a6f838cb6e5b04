// Who talks to whom. The nodes are asked only while this view is shown.
import { poll } from './api.js';
import { byId, h, note, show } from './dom.js';
import { graph } from './graph.js';
import { linkTo, matches, route } from './route.js';
import { nodes, services } from './swarm.js';
import { clock, count, number } from './words.js';

const edgesDrawn = 40;
const edgesListed = 200;
let asking, answer, problem, drawn;

export function drawTraffic() {
  if (route.view !== 'traffic') {
    asking?.abort();
    asking = answer = problem = drawn = null;
    return;
  }
  if (!asking) {
    asking = new AbortController();
    poll('api/traffic', asking.signal, fresh => draw(answer = fresh, problem = ''), error => draw(answer, problem = error.message));
  }
  const stamp = `${route.id} ${route.filter}`;
  if (drawn !== stamp) draw(answer, problem);
  drawn = stamp;
}

const isWanted = ({ From, To }) => services.has(route.id) ? [From, To].includes(route.id)
  : !route.filter || [From, To].some(id => services.has(id) && matches(services.get(id)));

function draw(traffic, error) {
  const edges = (traffic?.Edges ?? []).filter(isWanted).sort((a, b) => b.Connections - a.Connections);
  const missing = traffic?.Missing ?? [];
  show(byId('traffic-view'),
    h('div', { class: 'heading' }, h('h2', {}, 'Who talks to whom'), h('p', { class: 'dim' }, traffic ? `Tracked connections at ${clock(traffic.At)}` : 'Asking the nodes…')),
    note('warn', error),
    note('warn', missing.length > 0 && [`Without ${count(missing.length, 'node')}:`, ...missing.slice(0, 3).map(({ Node, Reason }) => `\n${nodes.get(Node)?.Name ?? Node}: ${Reason}`)]),
    note('', edges.length > edgesDrawn && `The busiest ${edgesDrawn} of ${number(edges.length)} are drawn. Choose a service or filter for the others.`),
    edges.length > 0 ? [h('div', { class: 'card graph' }, graph(edges.slice(0, edgesDrawn))), table(edges.slice(0, edgesListed))] : traffic && note('', 'No connections.'),
    denials('Denied by the network policy', traffic?.Denied),
    denials('Would be denied without audit mode', traffic?.Audited));
}

function denials(title, all) {
  const edges = (all ?? []).filter(isWanted).slice(0, edgesListed);
  return edges.length > 0 && [h('h2', {}, title), table(edges, 'Attempts')];
}

const table = (edges, unit = 'Connections') => h('table', { class: 'card' },
  h('tr', {}, ['From', 'To', 'Port', unit].map(title => h('th', {}, title))),
  edges.map(({ From, To, Port, Protocol, Connections }) =>
    h('tr', {}, [linkTo(services.get(From)) ?? From, linkTo(services.get(To)) ?? To, `${Port}/${Protocol}`, number(Connections)].map(cell => h('td', {}, cell)))));
