// The volumes of all nodes. Nodes add up their files to answer, so they are asked seldom, and when a node's state changes.
import { ask, visible } from './api.js';
import { byId, h, note, show } from './dom.js';
import { linkTo, route } from './route.js';
import { nodes } from './swarm.js';
import { bytes, compare, number } from './words.js';

const volumesShown = 500;
const periodMilliseconds = 30000;
const retryMilliseconds = 4000;

/** @typedef {{ Name: string, Node: string, NodeID: string, Size?: number, Users: string[], Status: string }} Volume */
/** @typedef {{ Items: Volume[], Missing: { Node: string, NodeID: string, Reason: string }[] }} Answer */

/** @typedef {{ answer?: Answer, problem?: string, states?: string, asking?: AbortController, timer?: number }} Visit */

/** @type {Visit | null} */
let visit = null;

/** @param {Visit} own */
async function refresh(own) {
  stop(own);
  const { signal } = own.asking = new AbortController();
  const outcome = await ask('api/volumes', { signal }).then(answer => ({ answer, problem: '' }), error => ({ problem: error.message }));
  if (signal.aborted) return;
  Object.assign(own, outcome);
  const isWhole = !own.problem && own.answer?.Missing.length === 0;
  const askAgain = () => visible().then(() => signal.aborted ? undefined : refresh(own));
  own.timer = setTimeout(askAgain, isWhole ? periodMilliseconds : retryMilliseconds);
  drawVolumes();
}

/** @param {Visit} own */
function stop(own) {
  own.asking?.abort();
  clearTimeout(own.timer);
}

export function drawVolumes() {
  if (route.view !== 'volumes') {
    if (visit) stop(visit);
    visit = null;
    return;
  }
  const states = [...nodes.values()].map(node => `${node.ID} ${node.State} ${node.Availability}`).sort().join();
  visit ??= {};
  if (visit.states !== states) {
    visit.states = states;
    refresh(visit);
  }
  const { answer, problem } = visit;
  const all = (answer?.Items ?? []).filter(volume => [volume.Name, volume.Node, volume.Status, ...volume.Users]
    .some(text => text.toLowerCase().includes(route.filter))).sort((a, b) => compare(a.Name, b.Name));
  show(byId('volumes-view'),
    h('div', { class: 'heading' }, h('h2', {}, 'Volumes'), !answer && !problem && h('p', { class: 'dim' }, 'Asking the nodes…')),
    note('warn', problem && `${answer ? 'This may be out of date: ' : ''}${problem}`),
    note('warn', answer?.Missing.map(({ Node, Reason }) => `${Node}: ${Reason}`).join('\n')),
    note('', all.length > volumesShown && `${volumesShown} of ${number(all.length)} are shown. The filter finds the others.`),
    all.length > 0 ? table(all.slice(0, volumesShown), answer?.Missing ?? [])
      : answer && note('', answer.Items.length ? 'No volume matches the filter.' : 'No volumes.'));
}

/**
 * The managers still know what a silent node last reported, but not whether it holds.
 * @param {string} status
 * @param {string} nodeId
 * @param {Answer['Missing']} missing
 */
const statusOf = (status, nodeId, missing) => nodes.get(nodeId)?.State === 'ready' && !missing.some(gap => gap.NodeID === nodeId) ? status
  : h('span', { class: 'tag' }, `unknown${status && ` (was ${status})`}`);

/**
 * @param {Volume[]} volumes
 * @param {Answer['Missing']} missing
 */
const table = (volumes, missing) => h('table', { class: 'card' },
  h('tr', {}, ['Volume', 'Node', 'Status', 'Size'].map(title => h('th', {}, title))),
  volumes.map(({ Name, Node, NodeID, Size = -1, Users, Status }) => h('tr', {},
    h('td', {}, Name, h('p', { class: 'dim' }, Users.join(', '))),
    h('td', {}, linkTo(nodes.get(NodeID)) ?? Node),
    h('td', {}, statusOf(Status, NodeID, missing)),
    h('td', {}, Size !== null && Size >= 0 && bytes(Size)))));
