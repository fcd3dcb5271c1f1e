// Counts the round trips, calls, agent votes and decisions of one transaction.
import assert from 'node:assert/strict';
import {Channel} from '../../../../clients/node/dist/transport/channel.js';

export const AGENT_VOTES = 'assent_link_messages_total{direction="out",kind="prepare"';
const NOTHING = {calls: [], pg: [], my: [], agentVotes: 0, decisions: 0};
const COUNTERS = [AGENT_VOTES, 'assent_log_proposals_total{kind="decision"', 'assent_log_forced_writes_total'];

/** Stops the client's clock, so that its cached state and the transactions begun ahead do not expire.
 * @type {(t: any, deployment: any, relays: any[]) => (transaction: () => unknown, expected: object) => any} */
export function meter(t, {metric, endpoints}, relays) {
  const now = performance.now();
  t.mock.method(performance, 'now', () => now);
  const {mock} = t.mock.method(Channel.prototype, 'call');
  return async (transaction, expected) => {
    const before = await Promise.all(COUNTERS.map(metric));
    for (const relay of relays) relay.take();
    mock.resetCalls();
    await transaction();
    // A timer sends the reports that no other call has carried.
    const calls = mock.calls.filter((call) => endpoints.includes(call.this.endpoint))
      .map((call) => call.arguments[0].name).filter((name) => name !== 'ReportFinished');
    const [agentVotes, decisions, fsyncs] = (await Promise.all(COUNTERS.map(metric))).map((n, i) => n - before[i]);
    assert.deepEqual({calls, pg: relays[0].take(), my: relays[1].take(), agentVotes, decisions},
      {...NOTHING, ...expected});
    assert(fsyncs >= decisions);
  };
}
