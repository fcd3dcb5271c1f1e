// Calls on a direct connection, with a socket that the test controls.
import assert from 'node:assert/strict';
import {EventEmitter} from 'node:events';
import {test} from 'node:test';
import {DirectConnection} from '../../../clients/node/dist/transport/direct/connection.js';
import {FrameReader, KIND, writeFrame} from '../../../clients/node/dist/transport/direct/frames.js';
import {toFailure} from '../../../clients/node/dist/transport/failure.js';
import {DirectError} from '../../../clients/node/dist/generated/messages.js';
import realTimers from '../../../clients/node/dist/values/timers.js';
import {HANG_TIMEOUT_MS} from './timeouts.mjs';

function open(t) {
  const sent = [];
  const socket = Object.assign(new EventEmitter(),
    {unref: t.mock.fn(), destroy: t.mock.fn(), write: (bytes) => sent.push(...new FrameReader().read(bytes))});
  const connection = new DirectConnection(socket, t.mock.fn());
  return {sent, socket, call: () => connection.call(KIND.message, Buffer.from('call'), HANG_TIMEOUT_MS)};
}

const mayHaveHadEffect = (error) => error.code === 14 && !toFailure(error, '').clear;

test('replies find their calls in any order, however their bytes arrive', async (t) => {
  const {sent, socket, call} = open(t);
  const [first, second] = [call(), call()];
  const bytes = Buffer.concat([
    writeFrame({...sent[1], kind: KIND.error, payload: DirectError.encode({code: 7, message: Buffer.from('no')})}),
    writeFrame({...sent[0], payload: Buffer.from('reply')})]);
  for (let at = 0; at < bytes.length; at += 5) socket.emit('data', bytes.subarray(at, at + 5));
  await assert.rejects(second, {code: 7, details: 'no'});
  assert.equal(String(await first), 'reply');
});

test('a closed connection and an invalid frame fail the calls that wait', async (t) => {
  for (const event of [['end'], ['error', new Error('reset')], ['data', Buffer.alloc(13, 0xff)]]) {
    const {socket, call} = open(t);
    const waiting = call();
    socket.emit(...event);
    await assert.rejects(waiting, mayHaveHadEffect);
  }
});

test('an unresponsive server is pinged, and disconnected unless it replies', async (t) => {
  const {mock} = t.mock.method(realTimers, 'setInterval', () => ({unref: () => undefined}));
  const {sent, socket, call} = open(t);
  const waiting = call();
  const tick = (count) => Array.from({length: count}, mock.calls[0].arguments[0]);
  tick(4);
  socket.emit('data', writeFrame(sent[1]));
  tick(4);
  assert.deepEqual(sent.map(({kind}) => kind), [KIND.message, KIND.ping, KIND.ping]);
  assert.equal(socket.destroy.mock.callCount(), 0);
  tick(1);
  await assert.rejects(waiting, mayHaveHadEffect);
});
