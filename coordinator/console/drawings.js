// SVG: the charts of the last two minutes, and the timeline of one transaction. Drawn at the
// available width, so that text keeps its size on a phone.
import { duration } from './figures.js';

const height = 150;

/** @returns {SVGElement} */
function element(name, attributes = {}, text = '') {
  const made = document.createElementNS('http://www.w3.org/2000/svg', name);
  for (const [key, value] of Object.entries(attributes)) made.setAttribute(key, String(value));
  if (text) made.textContent = text;
  return made;
}

/** Creates an empty drawing in `place`; `label` is the text for screen readers. */
function begin(place, tall, label) {
  const width = Math.max(place.clientWidth, 240);
  const svg = element('svg', { width, height: tall, role: 'img', 'aria-label': label });
  place.replaceChildren(svg);
  return { svg, width };
}

// Rounds up to 1, 2 or 5 times a power of ten.
function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(value || 1));
  return [1, 2, 5, 10].map((step) => step * power).find((step) => step >= value) || 1;
}

/**
 * @param {HTMLElement} place
 * @param {{name: string, color: string, points: {at: number, value: number}[]}[]} lines
 * @param {{spanMs: number, show: (value: number) => string}} options
 */
export function drawChart(place, lines, { spanMs, show }) {
  const said = lines.map(({ name, points }) => {
    const last = points[points.length - 1];
    return `${name} ${show(last ? last.value : 0)}`;
  });
  const { svg, width } = begin(place, height, said.join(', '));
  const top = roundUp(Math.max(...lines.flatMap(({ points }) => points.map((p) => p.value)), 0));
  const now = Math.max(...lines.flatMap(({ points }) => points.map((p) => p.at)), 0);
  const x = (at) => width - ((now - at) / spanMs) * width;
  const y = (value) => height - 4 - (value / top) * (height - 44);
  for (const value of [0, top]) {
    svg.append(element('line', { class: 'grid', x1: 0, x2: width, y1: y(value), y2: y(value) }));
  }
  svg.append(element('text', { class: 'soft', x: 0, y: y(top) - 4 }, show(top)));
  let left = 0;
  lines.forEach(({ color, points }, i) => {
    const path = points.map((p) => `${x(p.at).toFixed(1)},${y(p.value).toFixed(1)}`).join(' ');
    svg.append(element('polyline', { class: `series ${color}`, points: path }));
    svg.append(element('text', { class: color, x: left, y: 13 }, said[i]));
    left += 8 * said[i].length + 12;
  });
}

/** Text for one step. */
export function sayMoment(moment, branch) {
  return {
    REGISTERED: `${branch} registered`,
    COMMIT: 'Commit received',
    PREPARE: `${branch} asked to prepare`,
    VOTE: `${branch} voted`,
    PROPOSED: 'all votes received',
    DECIDED: 'decided',
    CONFIRMED: `${branch} confirmed`,
  }[moment.kind] || `${branch} ${moment.kind}`;
}

// Compresses a long work phase, which would leave no room for the more important commit phase.
function makeScale(timing, width) {
  const commit = timing.prepare_us + timing.decide_us + timing.apply_us;
  const whole = timing.work_us + commit || 1;
  const cut = commit > 0 && timing.work_us > 0.25 * whole;
  const bend = cut ? 0.25 * width : (timing.work_us / whole) * width;
  const x = (us) =>
    us <= timing.work_us
      ? (us / (timing.work_us || 1)) * bend
      : bend + ((us - timing.work_us) / (commit || 1)) * (width - bend);
  return { x, cut, bend, whole };
}

/**
 * Begin, work, each prepare and vote, the decision, each commit.
 * @param {HTMLElement} place
 * @param {Object} transaction as GET /v1/transactions/GTRID returns it
 */
export function drawTimeline(place, transaction) {
  const { timing, branches } = transaction;
  const lane = 46;
  const tall = lane * (branches.length + 1) + 8;
  const phases = [
    ['work', timing.work_us],
    ['prepare', timing.prepare_us],
    ['decide', timing.decide_us],
    ['apply', timing.apply_us],
  ];
  const said = phases
    .filter(([, us]) => us > 0)
    .map(([name, us]) => `${name} ${duration(us / 1000)}`)
    .join(', ');
  const { svg, width } = begin(place, tall, `Transaction timeline: ${said}`);
  const { x, cut, bend, whole } = makeScale(timing, width - 2);

  const bar = (row, kind, from, to, title, thin = false) => {
    const y = row * lane + (thin ? 27 : 20);
    const wide = Math.max(x(to) - x(from), 1.5);
    const rect = element('rect', { class: kind, x: x(from), y, width: wide, height: thin ? 4 : 18 });
    rect.append(element('title', {}, `${title}: ${duration((to - from) / 1000)}`));
    svg.append(rect);
  };
  svg.append(element('text', { x: 0, y: 14 }, said));
  let from = 0;
  for (const [name, us] of phases) {
    if (us > 0) bar(0, name, from, from + us, name);
    from += us;
  }
  if (cut) svg.append(element('text', { class: 'soft', x: bend - 14, y: 34 }, '//'));

  const at = (kind, gid) => {
    const moment = timing.moments.find((one) => one.kind === kind && (one.gid || '') === gid);
    return moment ? moment.at_us : undefined;
  };
  const commit = at('COMMIT', '');
  const decided = at('DECIDED', '');
  const aborted = transaction.outcome === 'ABORTED';
  branches.forEach((branch, i) => {
    const row = i + 1;
    const [registered, asked, vote, confirmed] = ['REGISTERED', 'PREPARE', 'VOTE', 'CONFIRMED'].map(
      (kind) => at(kind, branch.gid),
    );
    const name = `${branch.resource}: ${branch.state.toLowerCase().replaceAll('_', ' ')}`;
    svg.append(element('text', { x: 0, y: row * lane + 14 }, name));
    const last = confirmed ?? (aborted ? decided : undefined) ?? whole;
    if (registered !== undefined) bar(row, 'wait', registered, last, 'in the transaction', true);
    if (registered !== undefined) bar(row, 'work', registered, commit ?? last, 'work', true);
    if (asked !== undefined) bar(row, 'prepare', asked, vote ?? decided ?? whole, 'prepare');
    if (decided === undefined) return;
    if (aborted) return bar(row, 'lost', decided, decided, 'aborted');
    if (branch.state !== 'READ_ONLY') bar(row, 'apply', decided, confirmed ?? whole, 'commit');
  });
  if (decided === undefined) return;
  const mark = { class: 'mark', x1: x(decided), x2: x(decided), y1: 18, y2: tall };
  svg.append(element('line', mark));
}
