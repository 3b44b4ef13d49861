// Builds elements. Text from the system reaches the page only through here, and only as text.

// Control characters, line separators and direction overrides could hide or reorder other text.
const INVISIBLE = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu;

export function visible(text) {
  return String(text).replace(INVISIBLE, (c) => `\\u${c.codePointAt(0).toString(16).padStart(4, '0')}`);
}

function toNodes(children) {
  return children.flat(Infinity)
    .filter((child) => child !== null && child !== undefined && child !== false && child !== '')
    .map((child) => (child instanceof Node ? child : document.createTextNode(visible(child))));
}

/**
 * el('td.number', { title: 'x' }, child, ...). The attributes are optional; a function among them
 * is an event listener. Children are nodes, text or arrays of them. Empty ones are left out.
 */
export function el(selector, ...children) {
  const [tag, ...classes] = selector.split('.');
  const node = document.createElement(tag);
  const attributes = children[0]?.constructor === Object ? children.shift() : {};
  if (classes.length > 0) node.classList.add(...classes);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') node.addEventListener(name, value);
    else node.setAttribute(name, visible(value));
  }
  for (const child of toNodes(children)) node.append(child);
  return node;
}

/**
 * Replaces the children of `parent` if they differ, so that an update without changes keeps the text
 * selection. The keyboard focus returns to the control with the same data-key.
 */
export function fill(parent, ...children) {
  const nodes = toNodes(children);
  const old = parent.childNodes;
  if (nodes.length === old.length && nodes.every((node, i) => node.isEqualNode(old[i]))) return;
  const key = parent.contains(document.activeElement) && document.activeElement.dataset.key;
  parent.replaceChildren(...nodes);
  if (key) parent.querySelector(`[data-key="${CSS.escape(key)}"]`)?.focus({ preventScroll: true });
}

/** The text of an element, with a blank between its parts. */
export const textOf = (node) => (node.hasChildNodes() ? [...node.childNodes].map(textOf).join(' ') : node.textContent);

export function button(key, label, click) {
  return el('button', { type: 'button', 'data-key': key, click }, label);
}

/** A state in words, with the symbol and colour of its tone: ok, busy, planned, warn, bad or none. */
export const badge = (tone, text) => el(`span.badge.${tone}`, el('span.mark', { 'aria-hidden': true }), text);

/** Named values; those without a value are left out. */
export function facts(values) {
  return el('dl.facts', Object.entries(values)
    .filter(([, value]) => value || value === 0)
    .map(([name, value]) => el('div', el('dt', name), el('dd', value))));
}
