// Importing this module extends the deadline of each single call to a coordinator, which the package sets as low as
// 100 ms and a busy machine may exceed. The options that limit retries, such as commitForMs, still apply.
import {Channel} from '../../../clients/node/dist/transport/channel.js';

/** Detects a hang; asserts no latency. */
export const HANG_TIMEOUT_MS = 60_000;

const {call, dialled} = Channel.prototype;
Channel.prototype.call = function (method, request, options) {
  const toAgent = method.path.includes('BranchService');
  return call.call(this, method, request, toAgent ? options : {...options, timeoutMs: HANG_TIMEOUT_MS});
};
Channel.prototype.dialled = function () { return dialled.call(this, HANG_TIMEOUT_MS); };
