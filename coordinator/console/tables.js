// Tables and lists that are updated in place, which preserves focus and selection.
// Text is never interpreted as HTML.

/**
 * @typedef {{text: string, href?: string, kind?: string, lead?: string}} Cell `kind` is a class of
 *   console.css; `lead` precedes the text if there is room
 * @typedef {{key: string, cells: (Cell|string|number)[]}} Row
 * @typedef {{title: string, kind?: string}} Column
 */

/** @returns {HTMLElement} */
export const byId = (id) => document.getElementById(id);

function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

function setClass(element, name) {
  if (element.className !== name) element.className = name;
}

function fillCell(td, cell, column) {
  const { text, href, kind, lead = '' } = typeof cell === 'object' ? cell : { text: String(cell) };
  setClass(td, [column.kind, kind].filter(Boolean).join(' '));
  if (!href) return setText(td, text);
  if (!td.firstElementChild) {
    const made = document.createElement('a');
    made.append(document.createElement('span'), document.createElement('span'));
    made.firstElementChild.className = 'wide';
    td.replaceChildren(made);
  }
  const link = td.firstElementChild;
  if (link.getAttribute('href') !== href) link.setAttribute('href', href);
  setText(link.children[0], lead);
  setText(link.children[1], text);
}

/** Makes `parent` have one child for each key, in this order; `make` makes a new one. */
function keep(parent, keys, make) {
  const there = new Map([...parent.children].map((child) => [child.dataset.key, child]));
  const wanted = keys.map((key) => {
    const child = there.get(key) || make();
    child.dataset.key = key;
    there.delete(key);
    return child;
  });
  for (const gone of there.values()) gone.remove();
  wanted.forEach((child, i) => {
    if (parent.children[i] !== child) parent.insertBefore(child, parent.children[i] || null);
  });
  return wanted;
}

/**
 * @param {string} id of the table
 * @param {Column[]} columns
 * @param {Row[]} rows
 * @param {string} empty the text to show if there are no rows
 */
export function fillTable(id, columns, rows, empty) {
  const table = byId(id);
  if (!table.tHead) {
    const head = table.createTHead().insertRow();
    for (const column of columns) {
      const th = document.createElement('th');
      th.scope = 'col';
      setClass(th, column.kind || '');
      setText(th, column.title);
      head.append(th);
    }
    table.createTBody();
  }
  const none = { key: ' none', cells: [] };
  const shown = rows.length ? rows : [none];
  const trs = keep(table.tBodies[0], shown.map((row) => row.key), () => document.createElement('tr'));
  trs.forEach((tr, r) => {
    if (shown[r] === none) {
      const td = tr.cells[0] || tr.insertCell();
      td.colSpan = columns.length;
      setClass(td, 'empty');
      setText(td, empty);
      return;
    }
    columns.forEach((column, c) => fillCell(tr.cells[c] || tr.insertCell(), shown[r].cells[c], column));
  });
}

/** A <dl> of names and values. @param {[string, string][]} pairs */
export function fillFacts(id, pairs) {
  const make = () => {
    const div = document.createElement('div');
    div.append(document.createElement('dt'), document.createElement('dd'));
    return div;
  };
  keep(byId(id), pairs.map(([name]) => name), make).forEach((div, i) => {
    setText(div.children[0], pairs[i][0]);
    setText(div.children[1], pairs[i][1]);
  });
}

/** A list of sentences; each may have a class. @param {{text: string, kind?: string}[]} items */
export function fillList(id, items) {
  const keys = items.map((item) => item.text);
  keep(byId(id), keys, () => document.createElement('li')).forEach((li, i) => {
    setClass(li, items[i].kind || '');
    setText(li, items[i].text);
  });
}

/** One line of text. */
export const say = (id, text) => setText(byId(id), text);
