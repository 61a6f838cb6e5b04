// The list of services, the totals, and what needs attention.
import { byId, h, show, showRows } from './dom.js';
import { address, matches, route } from './route.js';
import { nodes, services, troubled } from './swarm.js';
import { compare, count, health, isFine, nameOf, number, progress, runsToCompletion, sign, troublesFirst } from './words.js';

const troublesShown = 5;

let showsAll = false;

export function drawServices() {
  const sorted = [...services.values()].filter(matches).sort((a, b) => !a.Trouble - !b.Trouble || compare(a.Stack, b.Stack) || troublesFirst(a, b));
  const groups = Map.groupBy(sorted, service => service.Trouble ? 'Services in trouble' : service.Stack ? `Stack ${service.Stack}` : 'Services');
  showRows(byId('services'), [...(groups.size ? groups : [['No services', []]])].flatMap(([title, members]) => [
    { key: title, make: () => h('h2', {}, title) },
    ...members.map(service => ({ key: service.ID, stamp: `${service.revision} ${route.view} ${route.id === service.ID}`, make: () => serviceRow(service) })),
  ]));
}

const serviceRow = service => h('a', { class: 'row', href: address(service.ID), title: service.Trouble || service.Name, 'aria-current': route.id === service.ID && 'true' },
  sign(health(service)), h('span', { class: 'name' }, service.Name), h('span', { class: 'dim' }, progress(service)));

export function drawSummary() {
  const lasting = [...services.values()].filter(service => !runsToCompletion(service));
  const sum = field => lasting.reduce((total, service) => total + service[field], 0);
  show(byId('totals'),
    total([...nodes.values()].filter(node => node.State === 'ready').length, nodes.size, 'nodes ready'),
    total([...services.values()].filter(isFine).length, services.size, 'services fine'),
    total(sum('Running'), sum('Desired'), 'tasks running'));

  const causes = findCauses();
  show(byId('troubles'),
    causes.slice(0, showsAll ? Infinity : troublesShown).map(({ item, text }) => h('a', { class: 'row', href: address(item.ID) },
      sign('bad'), h('b', {}, nameOf(item)), h('span', { class: 'name' }, text), h('u', {}, 'Why?'))),
    causes.length > troublesShown && h('button', { click: toggleAll },
      showsAll ? 'Show fewer' : `Show ${number(causes.length - troublesShown)} more`));
}

function toggleAll() {
  showsAll = !showsAll;
  drawSummary();
}

/** One line for each cause, the worst first. A task is not listed beside its node or service, and those of one service share a line. */
function findCauses() {
  const items = [...troubled.values()].filter(item => !troubled.has(item.Service) && !troubled.has(item.Node) && matches(item));
  const byTrouble = Map.groupBy(items.filter(item => item.kind === 'service'), service => service.Trouble);
  /** Each node that runs a service reports what is wrong with that service's ports. */
  const repeatsService = item => item.kind === 'node'
    && byTrouble.get(item.Trouble)?.some(service => item.Trouble.includes(`service ${service.Name}`));
  return [...Map.groupBy(items.filter(item => !repeatsService(item)), item => item.Service ?? item.ID)]
    .map(([id, [first, ...others]]) => others.length && services.has(id)
      ? { item: services.get(id), text: `${count(others.length + 1, 'task')}: ${first.Trouble}`, rank: rankOf(first) }
      : { item: first, text: first.Trouble, rank: rankOf(first) })
    .sort((a, b) => a.rank - b.rank || troublesFirst(a.item, b.item));
}

/** Nodes come first, then the services of which nothing runs, the other services, and single tasks. */
const rankOf = item => ({ node: 0, service: item.Running ? 2 : 1, task: 3 })[item.kind];

const total = (have, wanted, what) => h('p', { class: 'card' }, h('b', {}, number(have)), ` / ${number(wanted)} `, h('span', {}, what));
