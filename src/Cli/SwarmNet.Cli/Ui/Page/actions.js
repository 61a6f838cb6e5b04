// The buttons that restart, roll back and drain. Each asks once more before it acts.
import { ask } from './api.js';
import { h, note, show } from './dom.js';
import { mayChange, mayOperate } from './swarm.js';
import { withCommands } from './words.js';

/** @typedef {{ kind: string, ID: string, Name: string, Availability?: string, CanRollBack?: boolean, isGone?: boolean }} Item */
/** @typedef {{ verb: string, title: string, question: string, begun: string }} Action */

/** @type {Record<string, Action>} */
const all = {
  restart: { verb: 'restart', title: 'Restart', question: 'Replace all its tasks by a rolling update?', begun: 'The restart has begun.' },
  rollback: { verb: 'rollback', title: 'Roll back', question: 'Return to its previous configuration?', begun: 'The rollback has begun.' },
  drain: { verb: 'drain', title: 'Drain', question: 'Move all its tasks to other nodes?', begun: 'The drain has begun.' },
  active: { verb: 'active', title: 'Activate', question: 'Let it take tasks again?', begun: 'It takes tasks again.' },
};

/**
 * @param {Item} item
 * @returns {Action[]}
 */
function actionsOf(item) {
  if (item.isGone) return [];
  if (item.kind === 'service' && mayChange(item)) return item.CanRollBack ? [all.restart, all.rollback] : [all.restart];
  if (item.kind === 'node' && mayOperate()) return [item.Availability === 'active' ? all.drain : all.active];
  return [];
}

/** @returns {{ element: HTMLElement, update: (item: Item) => void }} */
export function actions() {
  const [buttons, outcome] = [h('div', { class: 'inline' }), h('div', { class: 'stack', role: 'status' })];
  let shown = '';

  /**
   * @param {Item} item
   * @param {Action} action
   */
  async function confirm(item, action) {
    /** @type {string[]} */
    const warnings = action === all.drain ? await ask(`api/drain-warnings/${item.ID}`).catch(error => [error.message]) : [];
    /** @type {{ Text?: string, Version?: number, failure?: string }} */
    const { Text, Version, failure } = action === all.rollback
      ? await ask(`api/rollback/${item.ID}`).catch(error => ({ failure: error.message })) : {};
    if (failure) {
      outcome.replaceChildren(note('bad', failure));
      return;
    }
    const act = async () => {
      outcome.replaceChildren(note('', 'Sending…'));
      show(outcome, await ask(`api/${action.verb}/${item.ID}`, { body: { Version } })
        .then(answer => [note('ok', action.begun), note('warn', answer.Text)], error => note('bad', error.message)));
    };
    outcome.replaceChildren(h('p', {}, action.question), note('', Text), ...warnings.map(text => note('warn', withCommands(text))), h('div', { class: 'inline' },
      h('button', { class: 'primary', click: act }, 'Confirm'), h('button', { click: () => outcome.replaceChildren() }, 'Cancel')));
  }

  return {
    element: h('div', { id: 'actions', class: 'stack' }, buttons, outcome),
    update(item) {
      const offered = actionsOf(item);
      const stamp = offered.map(action => action.verb).join();
      if (stamp === shown) return;
      shown = stamp;
      if (item.isGone) outcome.replaceChildren();
      buttons.replaceChildren(...offered.map(action => h('button', { click: () => confirm(item, action) }, action.title)));
    },
  };
}
