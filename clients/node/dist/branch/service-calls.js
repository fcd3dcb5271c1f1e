"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.ServiceCalls = void 0;
// Records when a transaction's intercepted calls to other services ran, because no savepoint can undo them.
const time_js_1 = require("../values/time.js");
const call_account_js_1 = require("./call-account.js");
class ServiceCalls {
    rollbacks;
    abort;
    account = new call_account_js_1.CallAccount();
    #running = 0;
    #lastEnd = 0;
    /** `abort` is called when a rollback leaves a call in effect. */
    constructor(rollbacks, abort) {
        this.rollbacks = rollbacks;
        this.abort = abort;
    }
    begin() {
        ++this.#running;
        this.rollbacks.watch(this.#onRollback);
    }
    /** `effects` is false if a receipt shows none, or if the coordinator will check for them. */
    end(effects) {
        --this.#running;
        if (effects)
            this.#lastEnd = (0, time_js_1.tick)();
    }
    /** The application may be making a call that no interceptor sees. */
    noteUnseen() {
        this.begin();
        this.end(true);
    }
    /** Whether a call is running, or one that may have effects has ended after that time. */
    ranSince(time) { return this.#running > 0 || this.#lastEnd > time; }
    #onRollback = (time) => { if (this.ranSince(time))
        this.abort(); };
}
exports.ServiceCalls = ServiceCalls;
