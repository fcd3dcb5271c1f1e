"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.OutgoingCall = void 0;
// One request that carries a transaction's context to another service, from the promotion to the reply.
const call_account_js_1 = require("../branch/call-account.js");
const level_js_1 = require("../branch/level.js");
const context_js_1 = require("../values/context.js");
const errors_js_1 = require("../values/errors.js");
const receipts_js_1 = require("../values/receipts.js");
const WORK = 'a call to another service';
class OutgoingCall {
    tx;
    host;
    /** Set if the transaction is still local. The headers can be read once it has resolved. */
    promoting;
    /** Set with safeguards. */
    collected;
    #level;
    #reads;
    #release;
    /** Throws if the transaction accepts no more work. */
    constructor(tx, host, method) {
        this.tx = tx;
        this.host = host;
        const { links, operations, promotion, state } = tx.enlistments;
        this.#level = (0, level_js_1.currentLevel)(state);
        this.#reads = /^(GET|HEAD)$/i.test(method);
        if (!links.safeguards.on || this.#level?.failure)
            this.#level?.noteIrreversible(WORK);
        state.checkTakesWork();
        if (links.safeguards.on) {
            if (state.calls.account.size === call_account_js_1.CALLS_MAX)
                throw this.refuse(`a transaction makes at most ${call_account_js_1.CALLS_MAX} calls`);
            this.collected = new call_account_js_1.CollectedCall(host, this.#level?.path ?? []);
            this.collected.acknowledged = this.#reads;
            state.calls.account.add(this.collected);
        }
        state.noteOtherWork();
        state.calls.begin();
        this.#release = operations.hold(`a call to ${host}`);
        this.promoting = promotion?.done === false ? tx.promote() : undefined;
    }
    /** The headers to send. `given` is the context that the application has set, if any. */
    headers(given) {
        const { links, state } = this.tx.enlistments;
        state.checkTakesWork();
        if (given !== undefined && given.split(';')[0] !== this.tx.gtrid) {
            throw this.refuse(`it has the header ${context_js_1.TRANSACTION_HEADER} of another transaction; remove the header, or wrap ` +
                'the call in outside()');
        }
        if (this.collected && !state.checksAccounts && !links.testMode) {
            throw this.refuse('the coordinator is too old to check receipts; upgrade it, or turn the safeguards off');
        }
        return { [context_js_1.TRANSACTION_HEADER]: this.tx.contextForOneCall, ...this.collected && { [receipts_js_1.CALL_HEADER]: this.collected.id } };
    }
    /** Prevents the commit, and returns the error for a request that cannot carry the headers. */
    refuse(why) { return this.#doom((0, errors_js_1.invalid)(`the call to ${this.host} was not sent: ${why}`)); }
    /** The application receives this reply. Throws, and prevents the commit, if a success has no receipt. */
    reply(status, header, redirects) {
        const { collected } = this;
        if (!collected || !this.#release) {
            this.#end(true);
            return;
        }
        collected.status = status;
        collected.receipt = (0, receipts_js_1.readReceipt)(collected.id, header);
        // A layer around the service's middleware has failed, and the application treats the call as failed.
        if (collected.succeeded && status >= 500)
            collected.receipt = undefined;
        // A mock service sends no receipt, and a service in the test mode does not know its effects.
        if (this.tx.enlistments.links.testMode && (collected.receipt ? collected.succeeded : status < 400)) {
            collected.receipt = { join: collected.id, undone: false, effects: !this.#reads };
        }
        this.#end(collected.succeeded && collected.receipt?.effects === true);
        if (collected.receipt || status >= 400)
            return;
        collected.acknowledged ||= redirects;
        if (redirects)
            return;
        throw this.#doom(new errors_js_1.AssentError('ABORTED', `${this.host} has answered with status ${status}, but without the ` +
            `header ${receipts_js_1.RECEIPT_HEADER}, so its work may have committed separately: upgrade that service, add its ` +
            'middleware, or remove the host from the list', { gtrid: this.tx.enlistments.state.gtrid }));
    }
    /** The application gets no reply, or an incomplete one. The coordinator finds out whether the call had effects. */
    fail() {
        if (this.collected?.succeeded && !this.tx.enlistments.state.ended)
            this.collected.receipt = undefined;
        this.#end(!this.collected);
    }
    /** The request is over. Unless it had a reply, it has failed. */
    close() { if (this.#release)
        this.fail(); }
    acknowledge() {
        if (!this.collected)
            return;
        this.close();
        this.collected.acknowledged = true;
    }
    #end(effects) {
        if (!this.#release)
            return;
        this.#release();
        this.#release = undefined;
        this.tx.enlistments.state.calls.end(effects);
        if (effects && this.collected)
            this.#level?.noteIrreversible(WORK);
    }
    #doom(error) {
        this.tx.enlistments.state.doom('CLIENT_ROLLBACK', error);
        return error;
    }
}
exports.OutgoingCall = OutgoingCall;
