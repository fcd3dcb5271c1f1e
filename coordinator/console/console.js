// The console: a read-only page that polls its coordinator once a second.
import { drawChart, drawTimeline, sayMoment } from './drawings.js';
import { History, duration, parse, perSecond, spanMs } from './figures.js';
import { byId, fillFacts, fillList, fillTable, say } from './tables.js';

const everyMs = 1000;
// Longer than the coordinator's own timeout for the leader.
const patienceMs = 1500;
// The history is larger, and is requested only once.
const historyTimeoutMs = 20000;
// A branch whose COMMIT has been pending for this long is shown as in doubt.
const inDoubtUs = 300000;
// The averaging window, in milliseconds.
const lately = 5000;
const phaseSpan = 30000;

const history = new History();
/** When each agent was last seen, by its id. */
const agentsSeen = new Map();
let leaderPage = '';
let wake = () => {};

// ---- Helpers ----------------------------------------------------------------------------------

const time = (date) => date.toLocaleTimeString();
const words = (text) => text.toLowerCase().replaceAll('_', ' ');
/** All gtrids of one leader share a prefix. */
function linkTo(gtrid) {
  const tail = gtrid.lastIndexOf('.') + 1;
  const href = `#gtrid=${encodeURIComponent(gtrid)}`;
  return { lead: gtrid.slice(0, tail), text: gtrid.slice(tail), href, kind: 'id' };
}
const chosen = () => new URLSearchParams(location.hash.slice(1)).get('gtrid') || '';
const resourcesOf = (transaction) =>
  [...new Set(transaction.branches.map((branch) => branch.resource))].join(', ') || '-';

function whyAborted(abort) {
  if (!abort) return '-';
  const where = abort.resource ? ` by ${abort.resource}` : '';
  const what = [abort.database_code, abort.message].filter(Boolean).join(' ');
  return words(abort.cause) + where + (what ? `: ${what}` : '');
}

const waitsFor = (transaction) =>
  transaction.branches
    .filter((branch) => ['COMMITTING', 'HAZARD'].includes(branch.state) || branch.state.startsWith('HEURISTIC'))
    .map((branch) => `${branch.resource}: ${branch.detail || words(branch.state)}`)
    .join('; ');

const isInDoubt = (transaction) =>
  transaction.state === 'HEURISTIC' ||
  (waitsFor(transaction) !== '' && (transaction.timing ? transaction.timing.apply_us : 0) >= inDoubtUs);

// ---- Health -----------------------------------------------------------------------------------

function noteAgents(status) {
  const now = new Date();
  for (const agent of status.agents) agentsSeen.set(agent.agent_id, { agent, at: now });
}

const isGone = (status, id) => !status.agents.some((agent) => agent.agent_id === id);

const classOfState = { warning: 'warning', unknown: 'unknown', problem: 'error' };
const markOfState = { ok: '', warning: '! ', unknown: '? ', problem: '✖ ' };
const unknown = 'Unknown: a leader did not respond.';

/** Leaves out the age, because a screen reader announces every change. */
function sentenceOf({ code, subject, message, remedy, groups }) {
  const what = code === 'no_agent' ? `no agent serves ${subject}` : message;
  const beginsWithName = what.split(/[ ,:]/)[0] === subject;
  const where = groups.length ? ` (group ${groups.join(', ')})` : '';
  return `${beginsWithName ? what : what[0].toUpperCase() + what.slice(1)}${where} → ${remedy}`;
}

/** Shows the coordinator's findings; this page makes none of its own. */
function showState({ health, leader, node, problem }) {
  const lines = health.findings.map((one) => ({ text: sentenceOf(one), kind: classOfState[one.state] }));
  if (problem && health.counts_known) lines.push({ text: problem.message, kind: 'unknown' });
  if (!lines.length) {
    const databases = leader.resources.length ? 'every database is served' : 'no database is registered';
    lines.push({ text: `Node ${leader.node} is the leader, and ${databases}.` });
  }
  fillList('state', lines);
  document.title = `${markOfState[health.state]}Assent ${node.cluster}`;
}

// ---- Figures ----------------------------------------------------------------------------------

const transactions = 'assent_transactions_total';

function committedPerSecond(ms, end) {
  return (
    history.rate(transactions, { outcome: 'committed' }, ms, end) +
    history.rate(transactions, { outcome: 'read_only' }, ms, end)
  );
}

function showFigures({ health, leader, metrics }) {
  const commits = history.distribution('assent_commit_seconds', {}, lately);
  const aborted = (ms, end) => history.rate(transactions, { outcome: 'aborted' }, ms, end);
  const measured = (text) => (metrics ? text : 'unknown');
  const counted = (count) => (health.counts_known ? String(count()) : 'unknown');
  fillFacts('tiles', [
    ['commits per second', measured(perSecond(committedPerSecond(lately)))],
    ['aborts per second', measured(perSecond(aborted(lately)))],
    ['commit latency, p50', measured(commits.count ? duration(commits.quantile(0.5) * 1000) : '-')],
    ['commit latency, p99', measured(commits.count ? duration(commits.quantile(0.99) * 1000) : '-')],
    ['in flight', counted(() => leader.live_transactions)],
    ['branches in doubt', counted(() => leader.resources.reduce((sum, one) => sum + one.pending_branches, 0))],
  ]);
  if (!metrics) return;
  const line = (name, color, value) => ({
    name,
    color,
    points: history.samples.map((sample, i) => ({ at: sample.at, value: value(i) })).slice(1),
  });
  drawChart(
    byId('rates'),
    [
      line('committed', 'blue', (i) => committedPerSecond(lately, i)),
      line('aborted', 'red', (i) => aborted(lately, i)),
    ],
    { spanMs, show: perSecond },
  );
  const quantile = (q) => (i) =>
    history.distribution('assent_commit_seconds', {}, lately, i).quantile(q) * 1000;
  drawChart(
    byId('latencies'),
    [line('p50', 'blue', quantile(0.5)), line('p99', 'violet', quantile(0.99))],
    { spanMs, show: duration },
  );
}

function showPhases() {
  const name = 'assent_phase_seconds';
  const row = (step, labels) => {
    const seen = history.distribution(name, labels, phaseSpan);
    const show = (q) => (seen.count ? duration(seen.quantile(q) * 1000) : '-');
    return { key: step, cells: [step, show(0.5), show(0.99)] };
  };
  const each = (phase, step) =>
    history
      .values(`${name}_count`, { phase }, 'resource')
      .map((resource) => row(`${step} ${resource}`, { phase, resource }));
  fillTable(
    'phases',
    [
      { title: 'Phase, last 30 seconds' },
      { title: 'p50', kind: 'number' },
      { title: 'p99', kind: 'number' },
    ],
    [
      row('work (until Commit)', { phase: 'work' }),
      ...each('prepare', 'prepare'),
      row('decide (log write)', { phase: 'decide' }),
      ...each('apply', 'commit'),
    ],
    '',
  );
  const aborts = 'assent_transactions_aborted_total';
  fillTable(
    'causes',
    [{ title: 'Cause' }, { title: 'Last 2 minutes', kind: 'number' }, { title: 'Since startup', kind: 'number' }],
    history
      .values(aborts, {}, 'cause')
      .map((cause) => ({ cause, all: history.value(aborts, { cause }) }))
      .filter(({ all }) => all > 0)
      .sort((a, b) => b.all - a.all)
      .map(({ cause, all }) => {
        const { first, last } = history.ends(spanMs);
        const grown = (history.rate(aborts, { cause }, spanMs) * (last.at - first.at)) / 1000;
        return { key: cause, cells: [words(cause), Math.round(grown), all] };
      }),
    'No aborts.',
  );
}

// ---- Transactions -----------------------------------------------------------------------------

function showTransactions(seen) {
  const find = byId('find').value.trim().toLowerCase();
  const none = (list) => (!list || seen.problem ? unknown : find ? 'No matches.' : 'None.');
  const gtrid = { title: 'Transaction' };
  const label = { title: 'Label' };
  const databases = { title: 'Databases', kind: 'wide' };
  const number = (title, kind = '') => ({ title, kind: `number ${kind}`.trim() });
  const ms = (us) => duration(us / 1000);

  const doubt = seen.deciding ? seen.deciding.transactions.filter(isInDoubt) : [];
  fillTable(
    'doubt',
    [gtrid, label, number('Duration'), { title: 'Waiting for' }],
    doubt.map((one) => ({
      key: one.gtrid,
      cells: [linkTo(one.gtrid), one.label || '-', one.timing ? ms(one.timing.apply_us) : '-', waitsFor(one)],
    })),
    none(seen.deciding),
  );
  fillTable(
    'live',
    [gtrid, label, databases, { title: 'State' }, number('Age')],
    (seen.live ? seen.live.transactions : []).map((one) => ({
      key: one.gtrid,
      cells: [linkTo(one.gtrid), one.label || '-', resourcesOf(one), words(one.state), duration(one.age_ms)],
    })),
    none(seen.live),
  );
  const past = (list) =>
    (list || []).filter((one) => !find || `${one.gtrid} ${one.label}`.toLowerCase().includes(find));
  const took = ({ timing }) => timing.prepare_us + timing.decide_us + timing.apply_us;
  const ago = (one) => (one.timing.ended_ms < 1000 ? 'now' : `${duration(one.timing.ended_ms)} ago`);
  fillTable(
    'slowest',
    [gtrid, label, number('Commit'), number('Prepare', 'wide'), number('Decide', 'wide'), number('Apply', 'wide'), number('Ended')],
    past(seen.past && seen.past.slowest).sort((a, b) => took(b) - took(a)).slice(0, 20).map((one) => {
      const { prepare_us: prepare, decide_us: decide, apply_us: apply } = one.timing;
      const whole = ms(took(one));
      return { key: one.gtrid, cells: [linkTo(one.gtrid), one.label || '-', whole, ms(prepare), ms(decide), ms(apply), ago(one)] };
    }),
    none(seen.past),
  );
  fillTable(
    'aborted',
    [gtrid, label, { title: 'Cause' }, number('Ended')],
    past(seen.past && seen.past.aborted).slice(0, 20).map((one) => ({
      key: one.gtrid,
      cells: [linkTo(one.gtrid), one.label || '-', whyAborted(one.abort), ago(one)],
    })),
    none(seen.past),
  );
}

let shownGtrid = '';

function hideOne() {
  byId('one').hidden = true;
  shownGtrid = '';
}

function showCalls(calls) {
  byId('one-calls').hidden = !calls;
  if (!calls) return;
  const titled = (...titles) => titles.map((title) => ({ title }));
  fillTable(
    'services',
    titled('Service', 'Process', 'Sessions', 'Resources'),
    calls.services.map((one, i) => ({
      key: String(i),
      cells: [one.service || '-', one.process, one.prepared ? 'prepared' : 'parked', one.resources.join(', ') || '-'],
    })),
    'No service keeps a session open.',
  );
  const first = calls.total - calls.latest.length + 1;
  const stateOf = (call) => words(call.state) + (call.effects ? ', with effects' : '');
  fillTable(
    'calls',
    titled('Call', 'Service', 'State', 'Key', 'Label'),
    calls.latest.map((call, i) => ({
      key: String(first + i),
      cells: [first + i, call.service || '-', stateOf(call), call.key || '-', call.label || '-'],
    })),
    'No calls.',
  );
}

function showOne(seen) {
  const gtrid = chosen();
  if (!gtrid) {
    hideOne();
    return;
  }
  byId('one').hidden = false;
  const one = seen.shown;
  const facts = [['gtrid', gtrid]];
  if (one) {
    facts.push(['state', words(one.state)], ['outcome', words(one.outcome)]);
    if (one.label) facts.push(['label', one.label]);
    if (one.client_key) facts.push(['idempotency key', one.client_key]);
    if (one.abort) facts.push(['cause', whyAborted(one.abort)]);
    if (waitsFor(one)) facts.push(['waiting for', waitsFor(one)]);
    if (!one.timing) facts.push(['timing', 'not available']);
  } else {
    facts.push(['problem', seen.not_shown ? seen.not_shown.message : 'no leader is reachable']);
  }
  fillFacts('one-facts', facts);
  showCalls(one && one.calls);
  const timed = Boolean(one && one.timing);
  byId('timeline').hidden = !timed;
  if (timed) {
    drawTimeline(byId('timeline'), one);
    const name = (gid) => (one.branches.find((branch) => branch.gid === gid) || { resource: gid }).resource;
    fillList(
      'moments',
      one.timing.moments.map((moment) => ({
        text: `${duration(moment.at_us / 1000)}: ${sayMoment(moment, name(moment.gid))}`,
      })),
    );
  }
  // Moves the focus, so that keyboard navigation continues from here.
  if (shownGtrid !== gtrid) byId('one').focus();
  shownGtrid = gtrid;
}

// ---- Databases, agents, coordinators ----------------------------------------------------------

function refusalsOf(resource, aborted) {
  const mine = aborted.filter((one) => one.abort && one.abort.resource === resource);
  if (!mine.length) return '-';
  const { abort, timing } = mine[0];
  const what = [abort.database_code, abort.message].filter(Boolean).join(' ') || words(abort.cause);
  return `${mine.length} of the recent aborts; ${duration(timing.ended_ms)} ago: ${what}`;
}

function stateOf(resource, { findings, counts_known: known }) {
  const codes = new Set(findings.filter((one) => one.subject === resource).map((one) => words(one.code)));
  if (!codes.size) return known ? 'ok' : 'unknown';
  return { text: [...codes].join(', '), kind: 'bad' };
}

function showDatabases(seen) {
  const status = seen.leader || seen.node;
  const aborted = (seen.past && seen.past.aborted) || [];
  fillTable(
    'resources',
    [{ title: 'Database' }, { title: 'State', kind: 'wide' }, { title: 'Kind', kind: 'wide' }, { title: 'Agents', kind: 'number' }, { title: 'In doubt', kind: 'number' }, { title: 'Aborts' }],
    status.resources.map((one) => ({
      key: one.name,
      cells: [
        one.name,
        stateOf(one.name, seen.health),
        one.kind || '-',
        !seen.leader ? 'unknown' : one.agents || { text: one.troubles.length ? `0 of ${one.troubles.length}` : 'none', kind: 'bad' },
        seen.health.counts_known ? one.pending_branches : 'unknown',
        refusalsOf(one.name, aborted),
      ],
    })),
    !seen.leader ? unknown : 'No database is registered.',
  );
  fillTable(
    'agents',
    [{ title: 'Agent' }, { title: 'Databases' }, { title: 'Connected' }, { title: 'Version', kind: 'wide' }, { title: 'Address', kind: 'wide' }],
    (seen.leader ? [...agentsSeen.values()] : []).map(({ agent, at }) => {
      const gone = isGone(status, agent.agent_id);
      const since = gone ? { text: `disconnected since ${time(at)}`, kind: 'bad' } : `for ${duration(agent.connected_ms)}${agent.drained ? ', drained' : ''}`;
      return {
        key: agent.agent_id,
        cells: [agent.agent_id, agent.resources.join(', '), since, agent.version, agent.peer],
      };
    }),
    !seen.leader ? unknown : 'No agent is connected.',
  );
}

function showMembers(seen) {
  const { members, term, last_index: last } = seen.members;
  const byLeader = Boolean(seen.leader);
  fillTable(
    'members',
    [{ title: 'Node' }, { title: 'Role' }, { title: 'State' }, { title: 'Lag', kind: 'number' }, { title: 'Address', kind: 'wide' }],
    members.map((one) => {
      const standby = !one.leader && !one.peer_address;
      const state = !byLeader ? (one.leader ? { text: 'unreachable', kind: 'bad' } : 'unknown')
        : one.reachable || one.leader ? 'up' : { text: 'unreachable', kind: 'bad' };
      const behind = byLeader && !standby ? Math.max(last - one.match_index, 0) : '-';
      const role = one.leader ? 'leader' : standby ? 'standby' : one.voter ? 'voter' : 'learner';
      return { key: String(one.id), cells: [one.id, role, state, behind, one.address || '-'] };
    }),
    'Unknown.',
  );
  const fsync = history.distribution('assent_log_fsync_seconds', {}, phaseSpan);
  const disk = fsync.count ? `; fsync latency: p50 ${duration(fsync.quantile(0.5) * 1000)}, p99 ${duration(fsync.quantile(0.99) * 1000)}` : '';
  say('log', `Term ${term}, ${last} entries in the log${disk}.`);
}

// ---- The loop ---------------------------------------------------------------------------------

function show(seen) {
  if (seen.past) seen.past.aborted.sort((a, b) => a.timing.ended_ms - b.timing.ended_ms);
  document.body.classList.remove('stale');
  showState(seen);
  if (seen.node) {
    say('cluster', seen.node.cluster);
    say('fresh', `Updated from node ${seen.node.node} at ${time(new Date())}, version ${seen.node.version}.`);
  }
  if (seen.leader) {
    noteAgents(seen.leader);
    leaderPage = seen.leader.api_address;
  }
  showDatabases(seen);
  if (seen.metrics) {
    history.add({ at: performance.now(), node: seen.leader.node, series: parse(seen.metrics.text) });
    showPhases();
  }
  showFigures(seen);
  if (seen.members) showMembers(seen);
  showTransactions(seen);
  showOne(seen);
}

function showSilence() {
  document.body.classList.add('stale');
  const other = leaderPage && leaderPage !== location.host ? ` The leader's console is at ${leaderPage}.` : '';
  fillList('state', [
    { text: `This coordinator is not responding: open the console of another node.${other}`, kind: 'error' },
  ]);
  document.title = '✖ Assent';
  showFigures({ health: { counts_known: false } });
  for (const cell of document.querySelectorAll('td.empty')) cell.textContent = 'Unknown.';
}

/** The coordinator's reply; null if it does not answer. */
async function ask(path, timeoutMs = patienceMs) {
  try {
    const answer = await fetch(path, { signal: AbortSignal.timeout(timeoutMs) });
    return answer.ok ? await answer.json() : null;
  } catch {
    return null;
  }
}

/** Waits for `ms`, or until `wake` is called. */
const pause = (ms) =>
  new Promise((resolve) => {
    const timer = setTimeout(resolve, ms);
    wake = () => {
      clearTimeout(timer);
      resolve();
    };
  });

async function loadHistory() {
  const asked = performance.now();
  for (const sample of (await ask('/console/history', historyTimeoutMs)) || []) {
    history.add({ at: asked - sample.age_ms, node: String(sample.node), series: parse(sample.metrics.text) });
  }
}

async function run() {
  await loadHistory();
  for (;;) {
    const begun = performance.now();
    const query = new URLSearchParams({ find: byId('find').value.trim(), gtrid: chosen() });
    const seen = await ask(`/console/now?${query}`);
    try {
      if (seen && seen.health) show(seen);
      else showSilence();
    } catch (error) {
      reportError(error);  // A bug in this page: the next poll may succeed.
    }
    await pause(Math.max(everyMs - (performance.now() - begun), 0));
    // Do not poll while the page is hidden.
    while (document.hidden) await pause(60000);
  }
}

byId('find').addEventListener('input', () => wake());
window.addEventListener('hashchange', () => {
  // Closing needs no answer from the coordinator.
  if (!chosen()) hideOne();
  wake();
});
document.addEventListener('visibilitychange', () => wake());
document.addEventListener('keydown', (event) => {
  if (event.key === 'Escape' && chosen()) location.hash = '';
});
run();
