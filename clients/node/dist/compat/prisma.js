"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.PrismaCheckouts = exports.PRISMA_REFUSED = void 0;
const timers_js_1 = require("../values/timers.js");
exports.PRISMA_REFUSED = "Prisma can run a call in another request's context, so an attached or enlisted " +
    'pool accepts only the calls of $transaction(async (tx) => ...): use that, or client.scope({resource: prisma}, ' +
    'work) and client.manage(pool). If this query is not from Prisma, pass its values only as the second argument';
class PrismaCheckouts {
    /** For each checkout in a local transaction: whether a tick has passed since BEGIN. The statements of an array follow
     * BEGIN at once, but Prisma delays each call of an interactive transaction to the next tick. */
    #waited = new Map();
    /** Call it when the statement is submitted. Undefined: it is refused. */
    admit(borrower, operation, kind) {
        const waited = this.#waited.get(borrower);
        if (kind === 'begin' || (kind === 'set-transaction' && waited === false)) {
            const noteTick = () => { if (this.#waited.has(borrower))
                this.#waited.set(borrower, true); };
            return { ...operation, succeed: () => {
                    this.#waited.set(borrower, false);
                    (0, timers_js_1.queueMicrotask)(() => { (0, timers_js_1.nextTick)(noteTick); });
                    operation.succeed();
                } };
        }
        if (kind !== 'commit' && kind !== 'rollback')
            return waited ? operation : undefined;
        this.#waited.delete(borrower);
        return operation;
    }
}
exports.PrismaCheckouts = PrismaCheckouts;
