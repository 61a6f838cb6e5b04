// Elements are made here and nowhere else. Text becomes text nodes, so no name and no log line is ever read as markup.

export const byId = id => document.getElementById(id);

/** An element. Attributes and children that are false, null or undefined are left out; a function is a listener. */
export const h = (tag, attributes, ...children) => fill(document.createElement(tag), attributes, children);

export const svg = (tag, attributes, ...children) => fill(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children);

export const note = (kind, text) => h('p', { class: `note ${kind}` }, text);

const isThere = value => value !== false && value != null;

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') element.addEventListener(name, value);
    else if (isThere(value)) element.setAttribute(name, value);
  }
  element.append(...children.flat(2).filter(child => isThere(child) && child !== ''));
  return element;
}

/** Gives a parent these children by changing only what differs, which keeps focus, selection and scrolling. Listeners are not carried over. */
export function show(parent, ...children) {
  adoptChildren(parent, h('div', {}, ...children));
}

function adoptChildren(old, wanted) {
  const [have, want] = [[...old.childNodes], [...wanted.childNodes]];
  want.forEach((child, i) => have[i] ? adopt(have[i], child) : old.append(child));
  have.slice(want.length).forEach(child => child.remove());
}

function adopt(old, wanted) {
  if (old === wanted || old.isEqualNode(wanted)) return;
  if (old.nodeName !== wanted.nodeName || old.nodeType === Node.TEXT_NODE) {
    old.replaceWith(wanted);
    return;
  }
  old.getAttributeNames().filter(name => !wanted.hasAttribute(name)).forEach(name => old.removeAttribute(name));
  for (const { name, value } of wanted.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  adoptChildren(old, wanted);
}

const rowsShown = new WeakMap();

/** For long lists: shows rows of { key, stamp, make }, and makes only those whose stamp has changed. `make` gets the old element, and may return it. */
export function showRows(parent, rows) {
  const shown = rowsShown.get(parent) ?? new Map();
  const wanted = new Map();
  for (const { key, stamp, make } of rows) {
    const old = shown.get(key);
    if (old && old.stamp !== stamp) adopt(old.element, make(old.element));
    wanted.set(key, { stamp, element: old?.element ?? make() });
  }
  shown.forEach(({ element }, key) => wanted.has(key) || element.remove());
  let next = parent.firstChild;
  for (const { element } of wanted.values()) {
    if (element === next) next = next.nextSibling;
    else parent.insertBefore(element, next);
  }
  rowsShown.set(parent, wanted);
}
