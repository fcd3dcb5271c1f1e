"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.DirectConnection = void 0;
const grpc_js_1 = require("@grpc/grpc-js");
const messages_js_1 = require("../../generated/messages.js");
const errors_js_1 = require("../../values/errors.js");
const time_js_1 = require("../../values/time.js");
const timers_js_1 = require("../../values/timers.js");
const failure_js_1 = require("../failure.js");
const frames_js_1 = require("./frames.js");
const TICK_MS = 500;
// Silence is counted in ticks, so that a blocked event loop is not blamed on the server.
const PING_AT_TICK = 2;
const CLOSE_AT_TICK = 5;
const PING = (0, frames_js_1.writeFrame)({ kind: frames_js_1.KIND.ping, id: 0, payload: Buffer.alloc(0) });
class DirectConnection {
    socket;
    onClose;
    #calls = new Map();
    #reader = new frames_js_1.FrameReader();
    #nextId = 0; // The hello has id 0.
    #silentTicks = 0;
    #ticker;
    #closed = false;
    constructor(socket, onClose) {
        this.socket = socket;
        this.onClose = onClose;
        socket.unref(); // A call's timer keeps the process alive.
        socket.on('data', (chunk) => {
            this.#silentTicks = 0;
            try {
                for (const frame of this.#reader.read(chunk))
                    this.#take(frame);
            }
            catch (error) {
                this.close(String(error));
            }
        });
        socket.on('error', ({ message }) => { this.close(message); });
        for (const event of ['end', 'close'])
            socket.on(event, () => { this.close('the server closed it'); });
    }
    /** Returns the reply's payload. Rejects with gRPC's ServiceError, or Interrupted. */
    call(kind, payload, timeoutMs, signal) {
        return new Promise((resolve, reject) => {
            if (signal?.aborted)
                throw new time_js_1.Interrupted(signal.reason);
            const id = this.#nextId++;
            const end = (result) => {
                this.#calls.delete(id);
                (0, timers_js_1.clearTimeout)(timer);
                signal?.removeEventListener('abort', interrupt);
                if ((0, errors_js_1.isError)(result))
                    reject(result);
                else
                    resolve(result);
            };
            const interrupt = () => { end(new time_js_1.Interrupted(signal?.reason)); };
            const timer = (0, timers_js_1.setTimeout)(() => {
                end((0, failure_js_1.serviceError)(grpc_js_1.status.DEADLINE_EXCEEDED, `no reply within ${timeoutMs} ms`));
            }, timeoutMs);
            if (kind === frames_js_1.KIND.hello)
                timer.unref();
            signal?.addEventListener('abort', interrupt);
            this.#calls.set(id, end);
            this.#ticker ??= (0, timers_js_1.setInterval)(() => { this.#tick(); }, TICK_MS).unref();
            this.socket.write((0, frames_js_1.writeFrame)({ kind, id, payload }));
        });
    }
    /** The calls that are waiting fail, and may have taken effect. */
    close(why) {
        if (this.#closed)
            return;
        this.#closed = true;
        (0, timers_js_1.clearInterval)(this.#ticker);
        this.socket.destroy();
        this.onClose();
        for (const end of this.#calls.values())
            end((0, failure_js_1.serviceError)(grpc_js_1.status.UNAVAILABLE, `the connection was lost: ${why}`));
    }
    #take({ kind, id, payload }) {
        if (kind === frames_js_1.KIND.message || kind === frames_js_1.KIND.hello) {
            this.#calls.get(id)?.(payload);
        }
        else if (kind === frames_js_1.KIND.error || kind === frames_js_1.KIND.end) {
            const { code, message, details } = messages_js_1.DirectError.decode(payload);
            if (kind === frames_js_1.KIND.end)
                this.close(message.toString());
            else
                this.#calls.get(id)?.((0, failure_js_1.serviceError)(code, message.toString(), details.length > 0 ? details : undefined));
        }
    }
    #tick() {
        if (this.#calls.size === 0) {
            (0, timers_js_1.clearInterval)(this.#ticker);
            this.#ticker = undefined;
        }
        else if (++this.#silentTicks === PING_AT_TICK) {
            this.socket.write(PING);
        }
        else if (this.#silentTicks >= CLOSE_AT_TICK) {
            this.close('the server does not answer a ping');
        }
    }
}
exports.DirectConnection = DirectConnection;
